// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * How far this replica has applied the log, and the callers that wait for more. Futures complete on
 * the thread that applies, which must not be held up; they have no timeout of their own, and a
 * future that its owner completes is forgotten.
 */
public final class AppliedWaiters {

  private final ThresholdWaiters<LogPosition> positions;
  private final ThresholdWaiters<Long> timestamps;
  private final AtomicReference<Commit> last;

  /**
   * @param lastCommitTs the store's, at that position
   */
  public AppliedWaiters(LogPosition applied, long lastCommitTs) {
    positions = new ThresholdWaiters<>(applied, LogPosition::index);
    timestamps = new ThresholdWaiters<>(lastCommitTs, Long::longValue);
    last = new AtomicReference<>(new Commit(lastCommitTs, applied));
  }

  /** The applied position, and the last commit timestamp at exactly that position. */
  public Commit last() {
    return Objects.requireNonNull(last.get());
  }

  /** The log position up to which the store can be read. */
  public LogPosition applied() {
    return positions.value();
  }

  /** The highest commit timestamp that can be read here. */
  public long lastCommitTs() {
    return timestamps.value();
  }

  /** Completes once this index is applied. */
  public CompletableFuture<LogPosition> await(long index) {
    return positions.await(index);
  }

  /** Completes once a commit at or above this timestamp is applied. */
  public CompletableFuture<Long> awaitTimestamp(long commitTs) {
    return timestamps.await(commitTs);
  }

  /** Everything up to here can be read now. A value that is lower than before is ignored. */
  public void advance(LogPosition position, long lastCommitTs) {
    last.accumulateAndGet(
        new Commit(lastCommitTs, position),
        (old, next) -> next.position().isAfter(old.position()) ? next : old);
    timestamps.advance(lastCommitTs); // first: waiters for the position read it
    positions.advance(position);
  }

  /** Fails all present and future waiters, unless their target is applied already. */
  public void stop(Supplier<KvException> reason) {
    positions.stop(reason);
    timestamps.stop(reason);
  }
}
