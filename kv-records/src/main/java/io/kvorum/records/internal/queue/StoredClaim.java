// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The value of a claim's key.
 *
 * @param time of the claim, by its worker's clock; null from releases before 0.7
 */
record StoredClaim(long round, @Nullable Instant time, JobTicket ticket) {

  static StoredClaim parse(byte[] bytes) {
    String[] parts = new String(bytes, UTF_8).split(" ", 2);
    String[] head = parts[0].split("@", -1);
    return new StoredClaim(
        Long.parseLong(head[0]),
        head.length > 1 ? Instant.ofEpochMilli(Long.parseLong(head[1])) : null,
        JobTicket.parse(parts[1]));
  }

  static byte[] bytes(long round, long nowMillis, JobTicket ticket) {
    return (round + "@" + nowMillis + " " + ticket.text()).getBytes(UTF_8);
  }
}
