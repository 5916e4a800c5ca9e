// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Undeclared;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A part of a long call that a thread of the node does meanwhile, so that the call uses a second
 * core. The part must end by itself, as the calls of a store do. For the call's thread.
 *
 * <p>Invariants: (1) the part runs at most once; (2) it does not run after {@link #close}; (3) an
 * interrupt of the waiting call reaches the part, and stays set.
 */
public final class Aside<T extends @Nullable Object> implements AutoCloseable {

  private final Supplier<T> part;
  private final CountDownLatch ended = new CountDownLatch(1);

  // guarded by this
  private boolean isTaken;
  private @Nullable Thread runner;

  private @Nullable Supplier<T> outcome; // written before ended

  Aside(Executor threads, Supplier<T> part) {
    this.part = part;
    threads.execute(this::runAside);
  }

  public static <T extends @Nullable Object> Aside<T> begin(ReplicatedKv kv, Supplier<T> part) {
    return new Aside<>(StoreInternals.of(kv).background(), part);
  }

  /** Returns or throws as the part has. If no thread has begun the part, this one runs it. */
  public T end() {
    close();
    Supplier<T> known = outcome;
    return known == null ? part.get() : known.get();
  }

  /** Waits for the part, if it has begun. */
  @Override
  public void close() {
    if (take(null)) {
      ended.countDown();
    }
    try {
      Blocking.during(ended::await);
    } catch (InterruptedException e) {
      interruptRunner();
      boolean _ = Blocking.despiteInterrupts(() -> Blocking.on(this::awaitEnd));
      Thread.currentThread().interrupt();
    }
  }

  private boolean awaitEnd() throws InterruptedException {
    ended.await();
    return true;
  }

  private synchronized boolean take(@Nullable Thread by) {
    if (isTaken) {
      return false;
    }
    isTaken = true;
    runner = by;
    return true;
  }

  private synchronized void interruptRunner() {
    if (runner != null) {
      runner.interrupt();
    }
  }

  private void runAside() {
    if (!take(Thread.currentThread())) {
      return;
    }
    try {
      T result = part.get();
      outcome = () -> result;
    } catch (Throwable e) {
      outcome = () -> Undeclared.raise(e);
    } finally {
      synchronized (this) {
        runner = null;
      }
      boolean _ = Thread.interrupted(); // it was meant for the part
      ended.countDown();
    }
  }
}
