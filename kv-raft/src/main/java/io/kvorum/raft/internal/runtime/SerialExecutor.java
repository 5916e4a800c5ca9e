// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.Blocking;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs steps one at a time, in the order of their arrival, without a thread of its own. A thread
 * that finds it free becomes its owner and runs the steps, so a lone step needs no change of
 * threads. Any other thread leaves its step in the queue and goes on. A step that throws is
 * reported.
 *
 * <p>Invariants: (1) a step sees all that earlier steps did, and never runs inside another; (2) no
 * thread of the node waits for the owner; (3) the owner is never a virtual or an unfit thread; (4)
 * an owner leaves after a bounded number of steps, and a thread of the node takes over.
 */
public final class SerialExecutor implements Executor {

  static final int MOST_STEPS = 256;

  private final Scheduler scheduler;
  private final BooleanSupplier isUnfit;
  private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
  private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();
  private final AtomicBoolean isRelayed = new AtomicBoolean();

  private Runnable sequel = SerialExecutor::nothing; // of the owner

  /**
   * @param isUnfit whether the steps would hold the calling thread up, so that it is not to own
   *     them
   */
  public SerialExecutor(Scheduler scheduler, BooleanSupplier isUnfit) {
    this.scheduler = scheduler;
    this.isUnfit = isUnfit;
  }

  @Override
  public void execute(Runnable step) {
    steps.add(step);
    if (!own(SerialExecutor::nothing, MOST_STEPS)) {
      relay();
    }
  }

  /** As {@link #execute}, but this thread runs no other step. So it may hold a lock. */
  public void executeAlone(Runnable step) {
    if (!steps.isEmpty() || !own(step, 0)) {
      steps.add(step);
      relay();
    }
  }

  /**
   * Runs code at once. If this executor is free, the steps that the code adds run after its end.
   */
  public void together(Runnable adding) {
    if (!own(adding, MOST_STEPS)) {
      adding.run();
    }
  }

  /**
   * Blocks until the steps that have arrived have run and their owner has left, for at most so
   * long. Only for the thread of a caller. An interrupt ends the wait, and stays set.
   */
  public void awaitSteps(long nanos) {
    if ((owner.get() == null && steps.isEmpty()) || isOwn()) {
      return;
    }
    CompletableFuture<Boolean> left = new CompletableFuture<>();
    execute(() -> afterwards(() -> left.complete(true)));
    try {
      boolean _ = Blocking.isDoneWithin(left, nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether the calling thread is in a step. */
  public boolean isOwn() {
    return Thread.currentThread().equals(owner.get());
  }

  /** For a step: has the owner run a task once it has left, so that the task holds up no step. */
  public void afterwards(Runnable task) {
    Runnable earlier = sequel;
    sequel =
        () -> {
          earlier.run();
          task.run();
        };
  }

  private boolean own(Runnable first, int most) {
    Thread self = Thread.currentThread();
    if (self.isVirtual()
        || isUnfit.getAsBoolean()
        || owner.get() != null
        || !owner.compareAndSet(null, self)) {
      return false;
    }
    Runnable last;
    try {
      run(first);
      for (int left = most; left > 0 && !steps.isEmpty(); left--) {
        run(steps.remove());
      }
    } finally {
      last = sequel;
      sequel = SerialExecutor::nothing;
      owner.set(null);
    }
    relay();
    run(last);
    return true;
  }

  private static void nothing() {}

  private void run(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      scheduler.report(e);
    } catch (Error e) { // the step may be half done
      scheduler.fail(e);
    }
  }

  /* An owner calls this after it has left, so no step stays behind. */
  private void relay() {
    if (owner.get() != null || steps.isEmpty() || isRelayed.getAndSet(true)) {
      return;
    }
    try {
      scheduler.relay(() -> {
        isRelayed.set(false);
        boolean _ = own(SerialExecutor::nothing, MOST_STEPS);
      });
    } catch (Error e) {
      isRelayed.set(false); // a client goes on
      throw e;
    }
  }
}
