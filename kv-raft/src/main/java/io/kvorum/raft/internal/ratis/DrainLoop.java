// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs the passes of a piece of work one after the other, without a thread of its own. The thread
 * that asks for a pass runs it, unless another thread is running one; that thread then runs the
 * next one too. So no caller waits for another, and a pass sees all that earlier passes did.
 */
final class DrainLoop {

  /** The work. If it throws, the next request tries again. */
  interface Pass {

    /**
     * Does what is due.
     *
     * @return false if that may block and must not; the pass is then repeated on another thread
     */
    boolean run(boolean mayBlock);
  }

  private final Pass pass;
  private final Executor threads;
  private final AtomicInteger requests = new AtomicInteger();

  /**
   * @param threads for the passes that may block
   */
  DrainLoop(Pass pass, Executor threads) {
    this.pass = pass;
    this.threads = threads;
  }

  /** Has a pass begin after this call has begun. Any thread, also from within a pass. */
  void request() {
    run(false);
  }

  /* No call may stand between taking the turn and "try": an error there would keep it for ever. */
  private void run(boolean mayBlock) {
    if (!mayBlock && requests.getAndIncrement() != 0) {
      return;
    }
    try {
      for (int seen = requests.get(); seen != 0; seen = requests.addAndGet(-seen)) {
        if (!pass.run(mayBlock)) {
          threads.execute(() -> run(true));
          return;
        }
      }
    } catch (RuntimeException | Error e) { // such as a process that may have no more threads
      requests.set(0);
      Scheduler.SYSTEM.report(e);
    }
  }
}
