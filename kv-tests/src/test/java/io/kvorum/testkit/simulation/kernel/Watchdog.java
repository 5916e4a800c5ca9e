// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Waits in real time for the end of a seed, and ends a seed whose thread keeps the turn. */
final class Watchdog {

  /** Counted in polls, so that a JVM that was suspended is not taken for a blocked thread. */
  private static final int BLOCKED_POLLS =
      Integer.getInteger("kvorum.simulation.blockedPolls", 100);

  private static final int NATIVE_POLLS = 6_000;
  private static final long POLL_MILLIS = 100;
  private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(60);

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private static boolean hasLostThread;

  private Watchdog() {}

  /**
   * Loads and links what a poll needs, before a seed runs. Linking beside a simulated thread would
   * contend for the JDK's tables, and that thread would wait in the kernel for a wake-up from
   * outside.
   */
  static void prepare() {
    Thread self = Thread.currentThread();
    var _ = THREADS.getThreadCpuTime(self.threadId());
    var _ = self.getState();
    try {
      var _ = new CountDownLatch(1).await(1, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      self.interrupt();
    }
  }

  /** Whether a thread may still run outside the kernel. No further seed can be trusted then. */
  static boolean hasLostThread() {
    return hasLostThread;
  }

  static void awaitEnd(Dispatcher dispatcher) {
    long turns = -1;
    long cpuBefore = 0;
    int polls = 0;
    int blocked = 0;
    while (!hasEnded(dispatcher)) {
      Thread holder = JdkHooks.turn;
      if (holder == null || dispatcher.turns != turns) {
        turns = dispatcher.turns;
        polls = 0;
        blocked = 0;
        continue;
      }
      long cpu = THREADS.getThreadCpuTime(holder.threadId());
      if (polls++ == 0) {
        cpuBefore = cpu;
      }
      blocked = holder.getState() == Thread.State.RUNNABLE ? 0 : blocked + 1;
      boolean isBusy = cpu - cpuBefore > BUSY_NANOS;
      if (isBusy || blocked > BLOCKED_POLLS || polls > NATIVE_POLLS) {
        hasLostThread = true;
        dispatcher.failWithStacks(
            "\"" + holder.getName() + (isBusy ? "\" loops" : "\" blocks") + " outside the kernel");
        JdkHooks.turn = null;
        return;
      }
    }
  }

  private static boolean hasEnded(Dispatcher dispatcher) {
    try {
      return dispatcher.end.await(POLL_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException("a seed cannot be interrupted", e);
    }
  }
}
