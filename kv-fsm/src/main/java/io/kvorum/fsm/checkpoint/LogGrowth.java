// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

/** How much of the log was handed over since the newest checkpoint was begun. Thread-safe. */
final class LogGrowth {

  /* A checkpoint that could not be taken is tried again after this part of the schedule. */
  private static final int PARTS = 8;

  private final CheckpointSchedule schedule;
  private long entries;
  private long bytes;
  private long entriesDue;
  private long bytesDue;

  LogGrowth(CheckpointSchedule schedule) {
    this.schedule = schedule;
    restart();
  }

  /** Counts an entry. */
  synchronized void add(long entryBytes) {
    entries++;
    bytes += entryBytes;
  }

  /** Whether it is time for a checkpoint. */
  synchronized boolean isDue() {
    return entries >= entriesDue || bytes >= bytesDue;
  }

  /** The part of the schedule that was counted; 1 is all of it. */
  synchronized double part() {
    return Math.max((double) entries / schedule.entries(), (double) bytes / schedule.bytes());
  }

  /** A checkpoint begins that holds the counted entries. */
  synchronized void restart() {
    entries = 0;
    bytes = 0;
    entriesDue = schedule.entries();
    bytesDue = schedule.bytes();
  }

  /** No checkpoint could be taken: the next is due when some more entries were counted. */
  synchronized void postpone() {
    entriesDue = later(entries, schedule.entries());
    bytesDue = later(bytes, schedule.bytes());
  }

  private static long later(long count, long due) {
    long part = Math.max(1, due / PARTS);
    return count > Long.MAX_VALUE - part ? Long.MAX_VALUE : count + part;
  }
}
