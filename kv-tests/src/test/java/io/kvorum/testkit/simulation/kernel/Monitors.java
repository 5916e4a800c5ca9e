// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import io.kvorum.testkit.simulation.kernel.SimThread.Wait;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Monitors, and their wait sets. Few are held at any moment, so a search through them is quicker
 * than a table.
 */
final class Monitors {

  private final Dispatcher dispatcher;
  private final List<SimThread> entering = new ArrayList<>();
  private final List<SimThread> waiting = new ArrayList<>();

  /** One element for each entry that has not been left; a monitor may be here several times. */
  private @Nullable Object[] held = new Object[64];

  private SimThread[] owners = new SimThread[64];
  private int size;

  Monitors(Dispatcher dispatcher) {
    this.dispatcher = dispatcher;
  }

  void enter(Object monitor) {
    SimThread self = dispatcher.running;
    for (SimThread owner; (owner = ownerOf(monitor)) != null && owner != self; ) {
      refuseCycle(self, owner);
      entering.add(self);
      dispatcher.block(Wait.MONITOR, monitor, Dispatcher.FOREVER);
    }
    if (size == held.length) {
      held = Arrays.copyOf(held, 2 * size);
      owners = Arrays.copyOf(owners, 2 * size);
    }
    held[size] = monitor;
    owners[size++] = self;
  }

  void leave(Object monitor) {
    int index = indexOf(monitor);
    size--;
    held[index] = held[size];
    owners[index] = owners[size];
    held[size] = null;
    if (!entering.isEmpty() && ownerOf(monitor) == null) {
      wake(entering, monitor, Integer.MAX_VALUE);
    }
  }

  boolean isHeld(Object monitor) {
    return ownerOf(monitor) == dispatcher.running;
  }

  void await(Object monitor, long nanos) throws InterruptedException {
    checkHeld(monitor);
    SimThread self = dispatcher.running;
    int entries = 0;
    for (; isHeld(monitor); entries++) {
      leave(monitor);
    }
    waiting.add(self);
    try {
      dispatcher.blockInterruptibly(Wait.NOTIFY, monitor, nanos);
    } finally {
      waiting.remove(self);
      for (; entries > 0; entries--) {
        enter(monitor);
      }
    }
  }

  void signal(Object monitor, int most) {
    checkHeld(monitor);
    wake(waiting, monitor, most);
  }

  @SuppressWarnings("ReferenceEquality")
  private void wake(List<SimThread> threads, Object monitor, int most) {
    for (int i = 0, woken = 0; i < threads.size() && woken < most; i++) {
      if (threads.get(i).awaited == monitor) {
        dispatcher.wake(threads.remove(i--));
        woken++;
      }
    }
  }

  private void checkHeld(Object monitor) {
    if (!isHeld(monitor)) {
      throw new IllegalMonitorStateException("current thread is not owner");
    }
  }

  /** Timers of other threads would hide such a deadlock from the dispatcher. */
  private void refuseCycle(SimThread self, SimThread owner) {
    List<SimThread> chain = new ArrayList<>(List.of(self));
    SimThread next = owner;
    while (next != null && next.wait == Wait.MONITOR) {
      chain.add(next);
      next = ownerOf(next.awaited);
    }
    if (next == self) {
      dispatcher.fail(
          new AssertionError(
              "deadlock: threads wait for each other's monitors" + Dispatcher.stacks(chain)));
    }
  }

  private @Nullable SimThread ownerOf(@Nullable Object monitor) {
    int index = indexOf(monitor);
    return index < 0 ? null : owners[index];
  }

  @SuppressWarnings("ReferenceEquality")
  private int indexOf(@Nullable Object monitor) {
    int index = size - 1;
    while (index >= 0 && held[index] != monitor) {
      index--;
    }
    return index;
  }
}
