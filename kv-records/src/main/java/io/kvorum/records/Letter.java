// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.records.internal.Json;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/** A dead letter as it is stored. */
record Letter(Ticket ticket, Instant failedAt, String error, byte[] payload) {

  static Letter parse(byte[] bytes) {
    Map<String, Object> json = Json.parse(bytes);
    return new Letter(
        Ticket.parse(Json.string(json.get("ticket"))),
        Instant.parse(Json.string(json.get("failedAt"))),
        Json.string(json.get("error")),
        Base64.getDecoder().decode(Json.string(json.get("payload"))));
  }

  byte[] bytes() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("ticket", ticket.text());
    json.put("failedAt", failedAt.toString());
    json.put("error", error);
    json.put("payload", Base64.getEncoder().encodeToString(payload));
    return Json.bytes(json);
  }
}
