// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Commit;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a run out of the log if a commit in flight from this process is about to defeat it. The
 * refusal would cost every replica nearly as much as a commit. For one call, one thread at a time.
 */
final class EarlyConflicts {

  /** Later runs go to the log, whose conflicts lead to turns and reservations. */
  static final int MAX_WAITS = 3;

  /** A wait, and the run that it may waste, each take at most this fraction of the time left. */
  private static final int TIME_SHARE = 32;

  private static final long MAX_MILLIS = 250;

  private final Deadline deadline;
  private int waits;

  EarlyConflicts(Deadline deadline) {
    this.deadline = deadline;
  }

  /**
   * Waits for a commit in flight that writes a key which the run has read.
   *
   * @return completes with that key if the commit has defeated the run; null if there is no wait
   */
  @Nullable CompletableFuture<Optional<byte[]>> await(Map<GroupWrites, OpenTransaction> parts) {
    for (Map.Entry<GroupWrites, OpenTransaction> part : parts.entrySet()) {
      OpenTransaction run = part.getValue();
      for (byte[] key : run.readKeys()) {
        CompletableFuture<Commit> rival = part.getKey().inFlight().writerOf(key);
        CompletableFuture<Optional<byte[]>> lostOn =
            rival == null ? null : await(key, rival, run.snapshotTs(), run.millisOpen());
        if (lostOn != null) {
          return lostOn;
        }
      }
    }
    return null;
  }

  /** Waits for one such commit, unless the run was too long or the call has waited too often. */
  @Nullable CompletableFuture<Optional<byte[]>> await(
      byte[] key, CompletableFuture<Commit> rival, long readTs, long runMillis) {
    long millis = Math.min(MAX_MILLIS, deadline.remainingMillis() / TIME_SHARE);
    if (waits == MAX_WAITS || runMillis >= millis) {
      return null;
    }
    waits++;
    CompletableFuture<Optional<byte[]>> lostOn =
        rival.handle(
            (commit, error) ->
                error == null && commit.timestamp() > readTs ? Optional.of(key) : Optional.empty());
    return deadline
        .ticker()
        .completeOnTimeout(lostOn, Optional.empty(), millis, TimeUnit.MILLISECONDS);
  }
}
