// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.KeyRange;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A timestamp at which some keys show every write that was acknowledged before a call.
 *
 * @param covers tells without a message whether the timestamp is right for further keys
 * @param widened finds such a timestamp for all keys, without a second round if it can
 */
public record ConfirmedKeys(
    long timestamp, Predicate<List<KeyRange>> covers, Supplier<CompletableFuture<Long>> widened) {
  /** Of a timestamp that is right for all keys already. */
  public static ConfirmedKeys ofAllKeys(long timestamp) {
    return new ConfirmedKeys(
        timestamp, keys -> true, () -> CompletableFuture.completedFuture(timestamp));
  }
}
