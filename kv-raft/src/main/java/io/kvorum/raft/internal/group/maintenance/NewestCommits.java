// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Remembers which commit was the newest at each time, for as long as old versions are kept. A read
 * uses the commit that was the newest when the read began, however old that commit was, so the
 * watermark must not pass the commit sooner. Thread-safe.
 */
final class NewestCommits {

  /** How many samples are kept for one retention period. */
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

  /** Records the newest commit, however recent the last sample is. */
  synchronized void mark(long nanos, long commitTs) {
    moments.addLast(new Moment(nanos, commitTs));
  }

  /**
   * Records the newest commit, and returns the commit that was the newest one retention ago, or a
   * little earlier. For times before the first call, returns the commit of the first call.
   */
  synchronized long seen(long nanos, long commitTs) {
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
