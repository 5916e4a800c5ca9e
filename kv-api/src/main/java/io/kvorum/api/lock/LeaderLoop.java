// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.KvException;
import io.kvorum.api.internal.RetryLoop;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** See {@link Lease#runAsLeader}. Each attempt is one campaign, and the leadership that follows. */
final class LeaderLoop implements RetryLoop.Attempt {

  private final LeaseRenewer renewer;
  private final Supplier<HeldLock> campaign;
  private final Duration pause;
  private final Lease.LeaderTask task;

  /** Guarded by this. Late news of an earlier loss must not interrupt the next attempt. */
  private @Nullable HeldLock current;

  LeaderLoop(
      LeaseRenewer renewer, Supplier<HeldLock> campaign, Duration pause, Lease.LeaderTask task) {
    this.renewer = renewer;
    this.campaign = campaign;
    this.pause = pause;
    this.task = task;
  }

  @Override
  public void run(RetryLoop loop) throws Exception {
    try (HeldLock leadership = campaign.get()) {
      lead(leadership, loop);
    } finally {
      if (renewer.isClosing()) {
        loop.close();
      }
    }
  }

  private void lead(HeldLock leadership, RetryLoop loop) throws Exception {
    Thread thread = Thread.currentThread();
    setCurrent(leadership);
    leadership.onLost(() -> interruptIfCurrent(leadership, thread));
    BooleanSupplier goesOn = () -> loop.isRunning() && leadership.isHeld();
    try {
      while (goesOn.getAsBoolean()) {
        task.run(leadership);
        loop.succeeded();
        if (goesOn.getAsBoolean()) {
          loop.sleep(pause.toNanos());
        }
      }
    } catch (InterruptedException | KvException e) { // an interrupted call throws the latter
      if (leadership.isHeld()) { // a loss is not a failure of the task, and the lease reports it
        throw e;
      }
    } finally {
      setCurrent(null);
    }
  }

  private synchronized void setCurrent(@Nullable HeldLock leadership) {
    current = leadership;
  }

  private synchronized void interruptIfCurrent(HeldLock lost, Thread thread) {
    if (current == lost) {
      thread.interrupt();
    }
  }
}
