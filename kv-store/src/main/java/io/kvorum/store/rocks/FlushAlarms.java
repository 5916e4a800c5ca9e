// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.internal.call.Daemons;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. An alarm may be a day away. The thread of a ThreadPool would wake every few
 * seconds meanwhile. It would also outlast the last alarm, and hold the class loader of an
 * application. And it ends at an OutOfMemoryError, when no other thread may be able to start.
 */
/**
 * Tells the flushers of a process when their oldest write is due. One thread sleeps until the next
 * alarm, and exists only while an alarm is set. Thread-safe.
 */
final class FlushAlarms {

  static final String THREAD_NAME = "kvorum-flush-alarms";

  // Guarded by the class.
  private static final Map<Runnable, Long> DUE = new HashMap<>();
  private static boolean isRunning;

  private FlushAlarms() {}

  /**
   * Sets an alarm, or moves it.
   *
   * @param alarm must neither block nor throw
   * @param dueNanos as {@link System#nanoTime} counts
   */
  static synchronized void set(Runnable alarm, long dueNanos) {
    if (!isRunning) {
      // It may outlive the application whose write has started it.
      Daemons.thread(THREAD_NAME, Daemons.OWN_LOADER, FlushAlarms::run).start();
      isRunning = true;
    }
    DUE.put(alarm, dueNanos);
    FlushAlarms.class.notifyAll();
  }

  /** An alarm that has just become due may still run after this call. */
  static synchronized void cancel(Runnable alarm) {
    if (DUE.remove(alarm) != null) {
      FlushAlarms.class.notifyAll();
    }
  }

  private static void run() {
    while (true) {
      try {
        Runnable alarm = awaitDue();
        if (alarm == null) {
          return;
        }
        alarm.run();
      } catch (OutOfMemoryError e) {
        // The search changes nothing, and a flusher fails its own store. The others need this
        // thread.
      }
    }
  }

  /** Null when no alarm is left: the thread ends then. */
  private static synchronized @Nullable Runnable awaitDue() {
    while (!DUE.isEmpty()) {
      long now = System.nanoTime();
      Map.Entry<Runnable, Long> first =
          Collections.min(
              DUE.entrySet(), (a, b) -> Long.compare(a.getValue() - now, b.getValue() - now));
      Runnable alarm = first.getKey();
      long left = first.getValue() - now;
      if (left <= 0) {
        DUE.remove(alarm);
        return alarm;
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(FlushAlarms.class, left);
      } catch (InterruptedException e) {
        // it serves all stores, so only their flushes and closes end it
      }
    }
    isRunning = false;
    return null;
  }
}
