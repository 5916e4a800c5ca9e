// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/*
 * Implementation notes. A virtual thread that waits for a monitor or a lock of the JDK leaves its
 * carrier. When the lock becomes free, only the first waiter is woken. If that is the virtual thread
 * and the application keeps all carriers busy, the platform threads behind it sleep on. So here a
 * virtual thread never joins the queue: it spins, and keeps its carrier until it has left the lock.
 *
 * A holder may still wait for a disk, or at a monitor of the JDK while it loads a class. That wait
 * may need a carrier to end. So after a very long spin the virtual threads poll.
 */

/**
 * The lock for state that callers share with a node's threads. No thread that waits for it depends
 * on a free carrier. Its holder must be quick, and may wait only for other such locks. Reentrant.
 */
public final class ShortLock {

  /** Most holders leave sooner than a thread can fall asleep. */
  private static final int SPINS = 100;

  /** About a tenth of a second. It counts spins, because a pause of the process is no sign. */
  private static final int SPINS_ON_CARRIER = 1 << 22;

  private static final long POLL_NANOS = 1_000_000;

  /** Releases the lock. */
  public interface Held extends AutoCloseable {
    @Override
    void close();
  }

  private final ReentrantLock lock = new ReentrantLock();
  private final Held held = lock::unlock;
  private volatile boolean isHolderStuck;

  /** Takes the lock, for a try-with-resources statement. */
  public Held hold() {
    if (!lock.tryLock()) {
      await();
    }
    if (isHolderStuck) {
      isHolderStuck = false;
    }
    return held;
  }

  private void await() {
    boolean isInterrupted = false;
    for (int spins = 0; !lock.tryLock(); spins++) {
      if (spins >= SPINS && !Thread.currentThread().isVirtual()) {
        lock.lock();
        break;
      } else if (spins == SPINS_ON_CARRIER) {
        isHolderStuck = true;
      }
      if (spins >= SPINS && isHolderStuck) {
        isInterrupted |= Thread.interrupted();
        LockSupport.parkNanos(this, POLL_NANOS);
        spins = 0;
      }
      Thread.onSpinWait();
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
