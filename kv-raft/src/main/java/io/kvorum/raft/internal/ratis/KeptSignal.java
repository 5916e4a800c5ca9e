// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes Ratis's updater, also if that begins to wait only after the signal. Ratis's own class
 * forgets such a signal: an entry that commits just then is applied 100 ms later, at the updater's
 * next look.
 */
final class KeptSignal extends AwaitForSignal {

  /** No signal is lost, so the updater sleeps this many times as long as it asks for. */
  private static final int LONGER = 20;

  private final BlockingQueue<Boolean> kept = new ArrayBlockingQueue<>(1);

  KeptSignal(Object name) {
    super(name);
  }

  @Override
  public void await() throws InterruptedException {
    kept.take();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    return kept.poll(LONGER * time, unit) != null;
  }

  @Override
  public void signal() {
    var _ = kept.offer(true);
  }
}
