// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Replaces {@code synchronized} around code that may park: it waits, logs, uses a store or calls
 * the application. Up to JDK 23, a virtual thread keeps its carrier while it holds a monitor or
 * waits for one. Reentrant. Do not take it inside a monitor.
 */
public final class Mutex {

  /** Releases the mutex. */
  public interface Held extends AutoCloseable {
    @Override
    void close();
  }

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Held held = lock::unlock;

  /** Waits for the mutex, regardless of interrupts. */
  @SuppressWarnings("LockNotBeforeTry") // the caller's try releases it
  public Held hold() {
    lock.lock();
    return held;
  }

  /** As {@link Object#wait}: the caller holds the mutex, and checks its condition again. */
  @SuppressWarnings("WaitNotInLoop")
  public void await(long nanos) throws InterruptedException {
    long unused = changed.awaitNanos(nanos);
  }

  /** As {@link Object#notifyAll}. */
  public void signalAll() {
    changed.signalAll();
  }
}
