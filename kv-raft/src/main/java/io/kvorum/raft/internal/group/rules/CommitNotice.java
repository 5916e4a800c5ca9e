// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

import java.util.concurrent.TimeUnit;

/*
 * Implementation notes. The next entry carries the commit index for free, so a notice is wasted in
 * a stream of writes. Waiting for that entry is wasted when the entry is written only after the
 * follower has heard of the commit, as the release of a lock that was just handed over. Both look
 * alike while notices go at once. So a notice waits, and the more often that was in vain, the more
 * of the following notices go at once. That number grows when more than one wait in five is in
 * vain. A follower whose transactions wait for their predecessors says so with its commands, and
 * the notice of the next entries does not wait.
 */

/**
 * Decides when a follower is sent a heartbeat only to tell it the commit index. One thread at a
 * time. Times are those of {@link System#nanoTime}.
 */
final class CommitNotice {

  /** How long a notice waits for an entry that would carry it, where commits are quick. */
  static final long LINGER_MILLIS = 5;

  /** The waiting time on a slow disk, where the next write of a stream is as slow to come. */
  static final long MAX_LINGER_MILLIS = 50;

  /** How many notices in a row go without waiting at most. */
  static final int MAX_AT_ONCE = 64;

  /** In the place of a waiting time: the follower has been told. */
  static final long NEVER = Long.MAX_VALUE;

  private static final int WEIGHT_OF_MISS = 4;

  private long announced = -1;
  private long awaited = -1;
  private long hurried = -1; // a heartbeat may tell less than it was sent for
  private boolean lingers;
  private long lingersUntil;
  private long entriesSentAt;
  private int misses;
  private int atOnce;

  /**
   * The follower has confirmed all entries of the log, and this index is committed.
   *
   * @return how long the notice is to wait; 0 if it is sent now
   */
  long waitNanos(long commitIndex, long now) {
    if (commitIndex <= announced) {
      return NEVER;
    } else if (atOnce > 0) {
      atOnce--;
      return 0;
    } else if (!lingers) {
      lingers = true;
      lingersUntil = now + lingerNanos(now - entriesSentAt);
    }
    if (lingersUntil - now > 0) {
      return lingersUntil - now;
    }
    lingers = false;
    atOnce = misses;
    misses = Math.min(MAX_AT_ONCE, misses + WEIGHT_OF_MISS);
    return 0;
  }

  /** The follower waits for the commits up to this index. */
  void await(long index) {
    awaited = index;
  }

  /**
   * Whether a notice is to go now for that reason; true once for each index.
   *
   * @param index committed, and confirmed by the follower
   */
  boolean hurries(long index) {
    long known = Math.max(announced, hurried);
    if (known >= Math.min(index, awaited)) {
      return false;
    }
    hurried = index;
    return true;
  }

  private static long lingerNanos(long commitNanos) {
    return Math.min(
        TimeUnit.MILLISECONDS.toNanos(MAX_LINGER_MILLIS),
        Math.max(TimeUnit.MILLISECONDS.toNanos(LINGER_MILLIS), 2 * commitNanos));
  }

  /** An append or a heartbeat with this commit index is on its way. */
  void sent(long commitIndex, boolean hasEntries, long now) {
    if (lingers && hasEntries) {
      misses = Math.max(0, misses - 1);
    }
    lingers &= !hasEntries && commitIndex <= announced;
    announced = Math.max(announced, commitIndex);
    entriesSentAt = hasEntries ? now : entriesSentAt;
  }
}
