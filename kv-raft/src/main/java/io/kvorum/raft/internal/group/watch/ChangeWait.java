// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * A watch's wait for the next commit in its range.
 *
 * @param woken completes when there may be such a commit; the watch completes it to end the wait
 * @param quietTo up to this timestamp the range has had no commit since the wait began
 * @param progress tells when {@code quietTo} has risen, and leaves the wait as it is
 */
public record ChangeWait(CompletableFuture<Long> woken, LongSupplier quietTo, Progress progress) {

  /** The progress of a wait that commits of other keys do not end. */
  public interface Progress {

    /**
     * Completes once a time has passed and the range is known to be quiet beyond a timestamp. The
     * caller cancels the future when it no longer waits.
     */
    CompletableFuture<?> beyond(long ts, long afterNanos);
  }

  /** A wait that any commit above a timestamp ends. */
  public static ChangeWait untilAnyCommit(CompletableFuture<Long> commit, long afterTs) {
    return new ChangeWait(commit, () -> afterTs, (ts, afterNanos) -> new CompletableFuture<>());
  }
}
