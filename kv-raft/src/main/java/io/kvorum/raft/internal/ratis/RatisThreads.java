// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.KvStateMachine;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Notices the end of a thread without which a group of Ratis stands still: the log's writer, the
 * updater of the state machine, and the thread of the current role. Ratis notices none of them. The
 * check goes by the state of the threads and not by time, so a slow thread is never taken for dead.
 * Thread-safe.
 */
final class RatisThreads {

  static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String WRITER = "SegmentedRaftLogWorker";
  private static final String UPDATER = "StateMachineUpdater";

  private final RaftServer.Division division;
  private final KvStateMachine machine;
  private final String prefix;
  private final Scheduler scheduler;
  private final Thread.UncaughtExceptionHandler handler;
  private final Worker confirmation;
  private volatile @Nullable Thread writer; // known before its first fsync, if the JVM allows

  /** For a group that has started. */
  RatisThreads(RaftServer.Division division, KvStateMachine machine, Scheduler scheduler) {
    this.machine = machine;
    this.division = division;
    this.prefix = division.getMemberId() + "-";
    this.scheduler = scheduler;
    this.handler = (thread, failure) -> scheduler.report(failure);
    this.confirmation = scheduler.worker(this::confirm);
    RatisInternals.writerOf(division.getRaftLog())
        .ifPresent(found -> found.beforeEachTask(bytes -> writer = Thread.currentThread()));
  }

  /** Never blocks. */
  void poll() {
    if (missing() != null) {
      confirmation.start();
    }
  }

  /* Ratis changes a role and its thread under this monitor, and may wait for the disk there. */
  private void confirm() {
    synchronized (division) {
      String thread = missing();
      if (thread != null) {
        scheduler.fail(
            new IllegalStateException(
                "an error has ended the Raft thread "
                    + prefix
                    + thread
                    + ", or prevented it from starting"));
      }
    }
  }

  private @Nullable String missing() {
    String role =
        switch (division.getInfo().getCurrentRole()) {
          case LEADER -> "LeaderStateImpl";
          case CANDIDATE -> "LeaderElection";
          default -> "FollowerState";
        };
    String missing =
        hasWriterEnded() ? WRITER : !watch(UPDATER) ? UPDATER : !watch(role) ? role : null;
    return division.getInfo().isAlive() ? missing : null; // last: a close ends them all
  }

  /* Whether such a thread runs; it reports its own end from now on. */
  private boolean watch(String name) {
    ThreadGroup group = division.getThreadGroup();
    Thread[] threads = new Thread[2 * group.activeCount() + 1];
    int count = group.enumerate(threads);
    boolean runs = count == threads.length; // then some may be left out
    for (int i = 0; i < count; i++) {
      if (threads[i].getName().startsWith(prefix + name)) {
        threads[i].setUncaughtExceptionHandler(handler);
        runs = true;
      }
    }
    return runs;
  }

  /* The writer's loop is the only task of a pool, which swallows its error and then waits. */
  private boolean hasWriterEnded() {
    Thread thread = writer != null ? writer : machine.logWriter();
    return thread != null
        && (!thread.isAlive() || thread.getState() == Thread.State.WAITING)
        && Stream.of(thread.getStackTrace())
            .noneMatch(frame -> frame.getClassName().endsWith(WRITER));
  }
}
