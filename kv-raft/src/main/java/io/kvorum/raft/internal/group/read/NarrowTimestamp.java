// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.fsm.interpret.ReadKeys;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A timestamp that is right for the keys of one read, and may lack newer commits of other keys. It
 * is no clock, so it must not reach the application.
 *
 * @param covers tells without a message whether it is right for further keys; may read the store
 * @param widened finds a timestamp for all keys, without a second round if it can
 */
public record NarrowTimestamp(
    long value, Predicate<ReadKeys> covers, Supplier<CompletableFuture<Long>> widened) {

  /** Of a timestamp that is right for all keys already. */
  public static NarrowTimestamp ofAllKeys(long value) {
    return new NarrowTimestamp(value, keys -> true, () -> CompletableFuture.completedFuture(value));
  }

  /** Of a timestamp about whose other keys nothing is known. */
  public static NarrowTimestamp of(long value, Supplier<CompletableFuture<Long>> widened) {
    return new NarrowTimestamp(value, keys -> false, widened);
  }
}
