// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.raft.RaftGroup;

/** Breaks a group's Ratis, for tests of other packages. */
public final class RatisFaults {

  private RatisFaults() {}

  /** Has the log's writer run this code before its next task. */
  public static void inWriter(RaftGroup group, Runnable fault) {
    RatisInternals.writerOf(((RatisGroup) group).log())
        .orElseThrow()
        .beforeEachTask(bytes -> fault.run());
  }

  /** Closes the group, as Ratis does after a failure of one of its threads. */
  public static void close(RaftGroup group) {
    ((RatisGroup) group).division().close();
  }

  /** Ends the election timer of a follower without a word. */
  public static void endTimer(RaftGroup group) {
    ThreadGroup own = ((RatisGroup) group).division().getThreadGroup();
    Thread.getAllStackTraces().keySet().stream()
        .filter(
            thread ->
                own.equals(thread.getThreadGroup()) && thread.getName().endsWith("FollowerState"))
        .forEach(Thread::interrupt);
  }
}
