// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.internal.call.StackReserve;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The thread that runs the body of a transaction. Calls of two threads at once would lose some of
 * their writes. A call of another thread is refused and spoils the transaction, even if the body
 * never hears of it.
 */
final class ThreadConfinement {

  private static final String OPEN = "open";
  private static final String ENDED =
      "the transaction's body has returned: a Transaction can be used only while its body runs";

  private final Thread owner = Thread.currentThread();

  /**
   * Any thread may read and change this state: OPEN, ENDED, or how another thread has spoilt the
   * transaction.
   */
  private final AtomicReference<String> state = new AtomicReference<>(OPEN);

  /** Refuses a call of another thread, and each call after the end. */
  void check() {
    StackReserve.check();
    if (Thread.currentThread() != owner) {
      state.compareAndSet(OPEN, usedBy(Thread.currentThread()));
    }
    String now = state.get();
    if (!OPEN.equals(now)) {
      throw new IllegalStateException(now);
    }
  }

  void end() {
    state.compareAndSet(OPEN, ENDED);
  }

  void checkUnspoilt() {
    String now = state.get();
    if (!ENDED.equals(now)) {
      throw new IllegalStateException(now);
    }
  }

  private String usedBy(Thread other) {
    return "thread "
        + other.getName()
        + " has called a transaction whose body runs in thread "
        + owner.getName()
        + ", so nothing was committed; use a Transaction only from the thread that runs its"
        + " body";
  }
}
