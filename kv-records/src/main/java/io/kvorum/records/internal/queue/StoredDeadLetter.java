// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.records.internal.JobFailure;
import io.kvorum.records.internal.Json;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A dead letter as it is stored. */
public record StoredDeadLetter(
    JobTicket ticket,
    Instant failedAt,
    String error,
    @Nullable JobFailure failure,
    byte[] payload) {

  public static StoredDeadLetter parse(byte[] bytes) {
    Map<String, Object> json = Json.parse(bytes);
    return new StoredDeadLetter(
        JobTicket.parse(Json.string(json.get("ticket"))),
        Instant.parse(Json.string(json.get("failedAt"))),
        Json.string(json.get("error")),
        JobFailure.of(json),
        Base64.getDecoder().decode(Json.string(json.get("payload"))));
  }

  public byte[] bytes() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("ticket", ticket.text());
    json.put("failedAt", failedAt.toString());
    json.put("error", error);
    json.put("payload", Base64.getEncoder().encodeToString(payload));
    if (failure != null) {
      failure.addTo(json);
    }
    return Json.bytes(json);
  }
}
