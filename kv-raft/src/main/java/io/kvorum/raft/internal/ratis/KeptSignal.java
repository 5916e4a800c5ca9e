// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes one thread, also if it begins to wait only after the signal. Ratis's own class forgets such
 * a signal, so an appender that has just found nothing to send would sleep until its next
 * heartbeat.
 */
final class KeptSignal extends AwaitForSignal {

  private final BlockingQueue<Boolean> kept = new ArrayBlockingQueue<>(1);

  KeptSignal(Object name) {
    super(name);
  }

  @Override
  public void await() throws InterruptedException {
    kept.take();
  }

  /* Ratis stops an appender by an interrupt, and would warn of the exception. */
  @Override
  public boolean await(long time, TimeUnit unit) {
    try {
      return kept.poll(time, unit) != null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void signal() {
    boolean unused = kept.offer(true);
  }
}
