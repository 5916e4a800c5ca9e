// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import org.jspecify.annotations.Nullable;

/**
 * The calls that rewritten classes of the JDK make. This class alone is on the boot class path, so
 * it names no other class of the kernel. A thread without the turn gets the JDK's own behaviour.
 */
public abstract class JdkHooks {

  /** The simulated thread that runs now; null while the turn is handed over. */
  public static volatile @Nullable Thread turn;

  /** The implementation for the current seed. */
  @SuppressWarnings("NullAway.Init") // set before a thread gets the turn
  public static volatile JdkHooks current;

  protected JdkHooks() {}

  /** Parks for up to the given time; for ever if it is {@code Long.MAX_VALUE}. */
  protected abstract void onPark(long nanos);

  protected abstract boolean onUnpark(Thread thread);

  protected abstract boolean onInterrupt(Thread thread);

  protected abstract void onStart(Thread thread);

  protected abstract void onRun();

  protected abstract void onExit();

  protected abstract void onUncaught(Throwable failure);

  protected abstract void onEnter(Object monitor);

  protected abstract void onLeave(Object monitor);

  protected abstract long awakeNanos();

  protected abstract long randomSeed();

  public static boolean hasTurn() {
    return Thread.currentThread() == turn;
  }

  public static boolean park() {
    return parkNanos(Long.MAX_VALUE);
  }

  public static boolean parkNanos(long nanos) {
    if (!hasTurn()) {
      return false;
    }
    current.onPark(nanos);
    return true;
  }

  public static boolean unpark(@Nullable Thread thread) {
    return hasTurn() && thread != null && current.onUnpark(thread);
  }

  public static boolean interrupt(Thread thread) {
    return hasTurn() && current.onInterrupt(thread);
  }

  public static void start(Thread thread) {
    if (hasTurn()) {
      current.onStart(thread);
    }
  }

  public static void run(Thread thread) {
    JdkHooks hooks = current;
    if (hooks != null && thread == Thread.currentThread() && !hasTurn()) {
      hooks.onRun();
    }
  }

  public static void exit() {
    if (hasTurn()) {
      current.onExit();
    }
  }

  public static boolean uncaught(Throwable failure) {
    if (!hasTurn()) {
      return false;
    }
    current.onUncaught(failure);
    return true;
  }

  public static void enter(Object monitor) {
    if (hasTurn()) {
      current.onEnter(monitor);
    }
  }

  public static void leave(Object monitor) {
    if (hasTurn()) {
      current.onLeave(monitor);
    }
  }

  public static long nanoTime() {
    return hasTurn() ? current.awakeNanos() : System.nanoTime();
  }

  public static long nextSeed(long real) {
    return hasTurn() ? current.randomSeed() : real;
  }
}
