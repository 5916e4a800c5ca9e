// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.maintenance;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Remembers which commit was the newest when, for as long as old versions are kept. A read that
 * began then reads at it, however old it was already, so the watermark must not pass it sooner. One
 * thread.
 */
final class NewestCommits {

  /** How many moments are remembered of a retention. */
  private static final int MOMENTS = 1_024;

  private final long retentionNanos;
  private final Deque<Moment> moments = new ArrayDeque<>();

  private record Moment(long nanos, long commitTs) {}

  /**
   * @param retentionNanos how long a read may take
   */
  NewestCommits(long retentionNanos) {
    this.retentionNanos = retentionNanos;
  }

  /**
   * Takes note of the newest commit, and tells which one was it a retention ago, or a little
   * before; of the time before the first call, the one that was the newest then.
   */
  long seen(long nanos, long commitTs) {
    Moment last = moments.peekLast();
    if (last == null
        || (commitTs > last.commitTs() && nanos - last.nanos() >= retentionNanos / MOMENTS)) {
      moments.addLast(new Moment(nanos, commitTs));
    }
    Moment old = moments.removeFirst();
    while (!moments.isEmpty() && nanos - moments.element().nanos() >= retentionNanos) {
      old = moments.removeFirst();
    }
    moments.addFirst(old);
    return old.commitTs();
  }
}
