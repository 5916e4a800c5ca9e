// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.api.internal.call.ShortLock;
import java.util.function.LongSupplier;

/**
 * How long ago this replica's store last had everything that the group had committed. The lag is
 * measured in time, not in entries: many entries may apply in a moment, and a single entry may take
 * long. Thread-safe.
 *
 * <p>The commit index moves on while the store follows it, so the two are hardly ever equal. It is
 * enough that the store reaches an index that was the newest at an earlier poll.
 */
final class ReplicationLag {

  private static final long NEVER = Long.MAX_VALUE;

  private final ShortLock lock = new ShortLock();
  private final LongSupplier committed;
  private final LongSupplier applied;
  private final LongSupplier nanoTime;

  // Guarded by lock.
  private boolean reached;
  private long reachedAt;
  private long target;
  private long targetAt;

  /**
   * @param committed the highest index that this replica knows to be committed anywhere
   * @param applied the index that its store has applied
   * @param nanoTime as System.nanoTime
   */
  ReplicationLag(LongSupplier committed, LongSupplier applied, LongSupplier nanoTime) {
    this.committed = committed;
    this.applied = applied;
    this.nanoTime = nanoTime;
    this.target = NEVER;
  }

  /** Polls the indexes. More frequent polls give more exact answers. */
  void poll() {
    try (var _ = lock.hold()) {
      long now = nanoTime.getAsLong();
      long newest = committed.getAsLong();
      long here = applied.getAsLong();
      if (here >= newest) {
        reached(now);
      } else if (here >= target) {
        reached(targetAt);
      } else if (target != NEVER) {
        return; // it is still on its way there
      }
      target = newest;
      targetAt = now;
    }
  }

  private void reached(long then) {
    reached = true;
    reachedAt = then;
  }

  /** In nanoseconds, up to now; {@link Long#MAX_VALUE} if the store has never caught up. */
  long nanos() {
    try (var _ = lock.hold()) {
      return reached ? nanoTime.getAsLong() - reachedAt : NEVER;
    }
  }
}
