// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What a write does to the expiry of a row.
 *
 * @param owner the key whose expiry the row takes over
 * @param timestamp counts if nothing else is set; 0 for never
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Expiry(
    boolean isKept, byte @Nullable [] owner, @Nullable Duration timeToLive, long timestamp) {
  public static final Expiry KEPT = new Expiry(true, null, null, 0);
  public static final Expiry NEVER = new Expiry(false, null, null, 0);

  public static Expiry of(byte[] owner) {
    return new Expiry(false, owner, null, 0);
  }

  public static Expiry after(Duration timeToLive) {
    return new Expiry(false, null, Preconditions.notNull(timeToLive, "timeToLive"), 0);
  }
}
