// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.memory;

import io.kvorum.api.internal.call.StackReserve;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The writers' turn. Unlike a lock it can be given back by another thread: closing the store ends a
 * batch that its thread has left open.
 */
final class WriterTurn {

  private final Semaphore free = new Semaphore(1);
  private volatile @Nullable Thread keeper;

  /** Waits for the turn; a thread that keeps it would wait for itself and is refused. */
  void take() {
    StackReserve.check();
    if (Thread.currentThread().equals(keeper)) {
      throw new IllegalStateException(
          "cannot start a write: this thread has a raft batch open or is running a restore. Write"
              + " after that operation has finished");
    }
    free.acquireUninterruptibly();
  }

  /** The holder of the turn keeps it while code of the caller runs: in a batch, or a restore. */
  void keep() {
    keeper = Thread.currentThread();
  }

  void give() {
    keeper = null;
    free.release();
  }
}
