// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.raft.observe.EntryTimes;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Threshold;
import jdk.jfr.Timespan;
import org.jspecify.annotations.Nullable;

/**
 * A slow write in a recording of JDK Flight Recorder. The recording's settings can name another
 * threshold: {@code io.kvorum.Write#threshold=20ms}.
 *
 * <p>A write that enters at a follower is an event there, without the times of the stages, and an
 * event on the leader, with these times.
 */
@Name("io.kvorum.Write")
@Label("Write")
@Category("Kvorum")
@Description("A replicated write that took longer than the threshold, and where it spent the time")
@Threshold("100 ms")
@StackTrace(false)
final class WriteEvent extends Event {

  @Label("Replica")
  String replica = "";

  @Label("Led Here")
  @Description("Whether this replica was the leader that brought the write into the log")
  boolean ledHere;

  @Label("Size")
  @DataAmount
  long size;

  @Label("Outcome")
  @Description("applied, or the exception that the caller got")
  String outcome = "";

  @Label("Waiting")
  @Description("Until the write was proposed on the leader; on a follower, the whole time")
  @Timespan
  long waiting;

  @Label("Log")
  @Description("Until the leader had it in its own log, fsynced")
  @Timespan
  long log;

  @Label("Majority")
  @Description("Until a majority had it in their logs")
  @Timespan
  long majority;

  @Label("Apply")
  @Description("Until it was in the leader's store")
  @Timespan
  long apply;

  /** An event that begins now; null unless a recording wants it. */
  static @Nullable WriteEvent begun() {
    WriteEvent event = new WriteEvent();
    if (!event.isEnabled()) {
      return null;
    }
    event.begin();
    return event;
  }

  /**
   * The write has ended.
   *
   * @param nanos how long it took
   * @param entry the times of its entry, if this replica led
   * @param error null if it was applied
   */
  void ended(
      String self, long bytes, long nanos, @Nullable EntryTimes entry, @Nullable Throwable error) {
    end();
    if (!shouldCommit()) {
      return;
    }
    replica = self;
    size = bytes;
    outcome = error == null ? "applied" : error.getClass().getSimpleName();
    waiting = nanos;
    if (entry != null) {
      ledHere = true;
      log = entry.log();
      majority = entry.majority();
      apply = entry.apply();
      waiting = Math.max(0, nanos - log - majority - apply);
    }
    commit();
  }
}
