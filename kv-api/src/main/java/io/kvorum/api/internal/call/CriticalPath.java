// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

/**
 * Marks work that a whole node waits for: the apply of the log, and the tasks of timers. Code that
 * it calls leaves its costly work to other threads.
 */
public final class CriticalPath {

  private static final ScopedValue<Boolean> IS_ON = ScopedValue.newInstance();

  private CriticalPath() {}

  public static void run(Runnable work) {
    ScopedValue.where(IS_ON, true).run(work);
  }

  /** Whether the calling thread is in such work. */
  public static boolean isOn() {
    return IS_ON.isBound();
  }
}
