// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.util.CodeInjectionForTesting;

/** Breaks a group's Ratis, for tests of other packages. */
public final class RatisFaults {

  private RatisFaults() {}

  /** Has the log's writer run this code before its next task. */
  public static void inWriter(RaftGroup group, Runnable fault) {
    RatisInternals.writerOf(((RatisGroup) group).log())
        .orElseThrow()
        .beforeEachTask(bytes -> fault.run());
  }

  /** Throws an error into the next thread of this name whose entry has reached a log's writer. */
  public static void interruptNextAppend(String thread) {
    CodeInjectionForTesting.put(
        LogSegment.APPEND_RECORD,
        (segment, entry, more) -> {
          if (Thread.currentThread().getName().contains(thread)) {
            CodeInjectionForTesting.remove(LogSegment.APPEND_RECORD);
            throw new OutOfMemoryError("in an append");
          }
          return false;
        });
  }

  /** Closes the group, as Ratis does after a failure of one of its threads. */
  public static void close(RaftGroup group) {
    ((RatisGroup) group).division().close();
  }

  /** Ends the election timer of a follower without a word. */
  public static void endTimer(RaftGroup group) {
    ThreadGroup own = ((RatisGroup) group).division().getThreadGroup();
    Thread.getAllStackTraces().keySet().stream()
        .filter(thread ->
            own.equals(thread.getThreadGroup()) && thread.getName().endsWith("FollowerState"))
        .forEach(Thread::interrupt);
  }

  /** Takes the write lock of the log, until this thread closes the result. */
  public static AutoCloseable lockLog(RaftGroup group) {
    return ((RaftLogBase) ((RatisGroup) group).log()).writeLock();
  }

  /** Starts replicas without the hook in the writer's queue, until the result is closed. */
  public static AutoCloseable denyWriterHook() {
    RatisInternals.MISSED.add(RatisInternals.NO_WRITER);
    return () -> RatisInternals.MISSED.remove(RatisInternals.NO_WRITER);
  }
}
