// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.ProcessName;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The stored record of one set of workers.
 *
 * @param time by the writer's clock; null from release 0.5
 * @param process null from releases before 0.7
 * @param isShared whether the process has other workers, whose jobs may kill it too
 */
public record Heartbeat(
    long leaseMillis,
    long round,
    @Nullable Instant time,
    @Nullable ProcessName process,
    boolean isShared) {

  private static final String SHARED = "shared";

  public static Heartbeat parse(byte[] bytes) {
    String[] parts = new String(bytes, UTF_8).split(" ", -1);
    return new Heartbeat(
        Long.parseLong(parts[0]),
        Long.parseLong(parts[1]),
        parts.length > 2 ? Instant.ofEpochMilli(Long.parseLong(parts[2])) : null,
        parts.length > 3 ? ProcessName.parse(parts[3]) : null,
        parts.length > 4 && parts[4].equals(SHARED));
  }

  static byte[] bytes(long leaseMillis, long round, long nowMillis, boolean isShared) {
    return (leaseMillis
            + " "
            + round
            + " "
            + nowMillis
            + " "
            + ProcessName.own()
            + (isShared ? " " + SHARED : ""))
        .getBytes(UTF_8);
  }
}
