// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

/**
 * Receives the durations of calls, log entries and fsyncs, in nanoseconds, for example to pass them
 * to a metrics library.
 *
 * <p>Many threads call these methods at once, in the middle of other calls. So the methods must be
 * quick and must not block. An observer that throws is removed.
 */
public interface TimeObserver {

  /** Called when an application's call on this replica has finished. */
  default void called(Call call, CallOutcome outcome, long nanos) {}

  /** This replica, as the leader, has committed and applied an entry. */
  default void applied(EntryTimes entry) {}

  /** This replica has fsynced its Raft log. */
  default void logFsynced(long nanos) {}
}
