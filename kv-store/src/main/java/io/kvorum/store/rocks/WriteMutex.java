// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.StackReserve;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * R5: one write at a time. A waiter gives up when the store closes, so that a raft batch that is
 * never ended cannot hold others for ever.
 */
final class WriteMutex {

  private static final long POLL_MILLIS = 50;

  private final ReentrantLock lock = new ReentrantLock();
  private final DatabaseUsers users;

  WriteMutex(DatabaseUsers users) {
    this.users = users;
  }

  /** Refuses a thread that has the mutex already, and would wait for itself. */
  void checkNotHeld() {
    if (isHeld()) {
      throw new IllegalStateException(
          "cannot start a write: this thread has a raft batch open or is running a restore. Write"
              + " after that operation has finished");
    }
  }

  /** Whether this thread has the mutex. */
  boolean isHeld() {
    return lock.isHeldByCurrentThread();
  }

  /**
   * Waits for the mutex.
   *
   * @throws IllegalStateException if this thread has it already
   */
  void lock() {
    StackReserve.check();
    checkNotHeld();
    // A write is not given up half way.
    while (!Blocking.despiteInterrupts(() -> lock.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS))) {
      if (users.isClosed()) {
        throw users.closedException();
      }
    }
  }

  /**
   * For work that a reader may leave undone: lets waiting writers go first, and waits for them no
   * longer than it is told. Returns false also if this thread has the mutex already.
   */
  @SuppressWarnings("ThreadPriorityCheck") // without the yield it only spins
  boolean tryLockAfterWriters(long nanos) {
    if (isHeld()) {
      return false;
    }
    while (lock.hasQueuedThreads() && !lock.isLocked()) {
      Thread.yield(); // the first of them has been woken, and this lock is not fair
    }
    try {
      return lock.tryLock(
          Math.min(nanos, TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS)), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  void unlock() {
    lock.unlock();
  }
}
