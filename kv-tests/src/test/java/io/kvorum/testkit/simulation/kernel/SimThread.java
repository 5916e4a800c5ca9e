// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The dispatcher's view of one real thread. Only the holder of the turn touches the fields. */
final class SimThread {

  /** Why a thread does not run. */
  enum Wait {
    NONE,
    PARK,
    SLEEP,
    MONITOR,
    NOTIFY,
    JOIN,
    /** Preempted, or a carrier without a task. */
    KERNEL
  }

  final int number;
  final Thread thread;

  /** Whether the thread runs tasks of any process, one after the other. */
  final boolean isCarrier;

  SimProcess process;
  Wait wait = Wait.NONE;

  /** The monitor or the thread for which this thread waits. */
  @Nullable Object awaited;

  @Nullable Alarm timeout;

  /** The task that a carrier runs. */
  @Nullable Alarm task;

  boolean hasPermit;

  /** The interrupt flag, while the thread is without the turn. A real flag would end its park. */
  boolean isInterrupted;

  final List<SimThread> joiners = new ArrayList<>();

  /** Above zero in class initialisers and while logging: they must not shape the schedule. */
  int unobserved;

  private volatile boolean isCalled;

  SimThread(int number, Thread thread, SimProcess process, boolean isCarrier) {
    this.number = number;
    this.thread = thread;
    this.process = process;
    this.isCarrier = isCarrier;
  }

  /** Hands the turn to this thread. */
  void call() {
    isCalled = true;
    LockSupport.unpark(thread);
  }

  /** Really blocks until {@link #call}. */
  void awaitCall() {
    while (!isCalled) {
      LockSupport.park();
    }
    isCalled = false;
  }

  Thread.State state() {
    return switch (wait) {
      case NONE, KERNEL -> Thread.State.RUNNABLE;
      case MONITOR -> Thread.State.BLOCKED;
      default -> timeout == null ? Thread.State.WAITING : Thread.State.TIMED_WAITING;
    };
  }

  /** The thread's name and its stack outside the kernel. */
  String describe() {
    StringBuilder text = new StringBuilder();
    text.append(process.name()).append(" \"").append(thread.getName()).append("\" ");
    text.append(state()).append(process.isPaused ? ", paused" : "");
    for (StackTraceElement frame : thread.getStackTrace()) {
      if (!frame.getClassName().startsWith(SimThread.class.getPackageName() + ".")) {
        text.append("\n      at ").append(frame);
      }
    }
    return text.toString();
  }
}
