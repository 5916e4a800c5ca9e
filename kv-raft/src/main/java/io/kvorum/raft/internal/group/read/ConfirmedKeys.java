// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A timestamp at which some keys show every write that was acknowledged before a call.
 *
 * @param widened finds such a timestamp for all keys, without a second round if it can
 */
public record ConfirmedKeys(long timestamp, Supplier<CompletableFuture<Long>> widened) {
  /** Of a timestamp that is right for all keys already. */
  public static ConfirmedKeys ofAllKeys(long timestamp) {
    return new ConfirmedKeys(timestamp, () -> CompletableFuture.completedFuture(timestamp));
  }
}
