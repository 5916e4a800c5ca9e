// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.concurrent.TimeUnit;

/*
 * Implementation notes. The next entry carries the commit index for free, so a notice is wasted in
 * a stream of writes. Waiting for that entry is wasted when the entry is written only after the
 * follower has heard of the commit, as the release of a lock that was just handed over. Both look
 * alike while notices go at once. So a notice waits, and the more often that was in vain, the more
 * of the following notices go at once. That number grows when more than one wait in five is in
 * vain.
 *
 * The appender sleeps only briefly after it has sent entries. In a stream the next entry wakes the
 * appender before that sleep ends, so no commit has to wake the appender.
 */

/**
 * Decides when a follower is sent a heartbeat only to tell it the commit index. Any thread. Times
 * are those of {@link System#nanoTime}.
 */
final class CommitNotice {

  /** How long a notice waits for an entry that would carry it, where commits are quick. */
  static final long LINGER_MILLIS = 5;

  /** The waiting time on a slow disk, where the next write of a stream is as slow to come. */
  static final long LONGEST_LINGER_MILLIS = 50;

  /** How many notices in a row go without waiting at most. */
  static final int MOST_AT_ONCE = 64;

  private static final int WEIGHT_OF_MISS = 4;

  /** The next action of the appender's thread. */
  enum Step {
    NOTHING,
    /** Ask {@link #sleepMillis} again. */
    WAKE,
    SEND
  }

  // guarded by this
  private long announced = -1;
  private long due = -1;
  private boolean lingers;
  private long lingersUntil;
  private long entriesSentAt;
  private boolean expectsEntry; // the last message had entries, and was sent a moment ago
  private boolean wakesSoon;
  private int misses;
  private int atOnce;

  /** The follower has answered all entries of the log, and this index is committed. */
  synchronized Step idle(long commitIndex, long now) {
    if (commitIndex <= announced) {
      return Step.NOTHING;
    } else if (due > announced) {
      return Step.SEND; // again: Ratis drops the wish for a heartbeat while it sends a heartbeat
    } else if (atOnce > 0) {
      atOnce--;
      due = commitIndex;
      return Step.SEND;
    } else if (!lingers) {
      lingers = true;
      lingersUntil = now + lingerNanos(now - entriesSentAt);
      return wakesSoon ? Step.NOTHING : Step.WAKE;
    }
    return Step.NOTHING;
  }

  private static long lingerNanos(long commitNanos) {
    return Math.min(
        TimeUnit.MILLISECONDS.toNanos(LONGEST_LINGER_MILLIS),
        Math.max(TimeUnit.MILLISECONDS.toNanos(LINGER_MILLIS), 2 * commitNanos));
  }

  /** An append or a heartbeat with this commit index is on its way. */
  synchronized void sent(long commitIndex, boolean hasEntries, long now) {
    if (lingers && hasEntries) {
      misses = Math.max(0, misses - 1);
    }
    lingers &= !hasEntries && commitIndex <= announced;
    announced = Math.max(announced, commitIndex);
    expectsEntry = hasEntries;
    entriesSentAt = hasEntries ? now : entriesSentAt;
  }

  /** How long the appender may sleep at most; 0: it is to send a heartbeat now. */
  synchronized long sleepMillis(long now) {
    expectsEntry &= now - entriesSentAt < TimeUnit.MILLISECONDS.toNanos(LINGER_MILLIS);
    long millis = expectsEntry ? LINGER_MILLIS : Long.MAX_VALUE;
    if (lingers && lingersUntil - now > 0) {
      millis = TimeUnit.NANOSECONDS.toMillis(lingersUntil - now - 1) + 1;
    } else if (lingers) {
      lingers = false;
      due = announced + 1;
      atOnce = misses;
      misses = Math.min(MOST_AT_ONCE, misses + WEIGHT_OF_MISS);
      millis = 0;
    }
    wakesSoon = millis <= LINGER_MILLIS;
    return millis;
  }
}
