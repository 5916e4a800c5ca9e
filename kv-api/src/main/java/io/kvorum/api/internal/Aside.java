// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.call.Undeclared;
import java.util.concurrent.CancellationException;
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

  private static final ScopedValue<Boolean> IS_ASIDE = ScopedValue.newInstance();

  private final ShortLock lock = new ShortLock();
  private final Supplier<T> part;
  private final CountDownLatch ended = new CountDownLatch(1);

  // guarded by lock
  private boolean isTaken;
  private @Nullable Thread runner;

  private @Nullable Supplier<T> outcome; // written before ended

  Aside(Executor threads, Supplier<T> part) {
    this.part = part;
    threads.execute(this::runAside);
  }

  /** Whether a part that uses this store can run in another thread. */
  public static boolean isPossibleOn(ReplicatedKv kv) {
    return StoreInternals.of(kv).backgroundFor(kv) != null;
  }

  public static <T extends @Nullable Object> Aside<T> begin(ReplicatedKv kv, Supplier<T> part) {
    Executor threads = StoreInternals.of(kv).backgroundFor(kv);
    return new Aside<>(threads == null ? _ -> {} : threads, part);
  }

  /**
   * Call this before code of a user, which may need its caller's locks or thread-locals.
   *
   * @throws CancellationException in a node's thread; the call is to repeat the part in its own
   */
  public static void beforeUserCode() {
    if (IS_ASIDE.isBound()) {
      throw new CancellationException("the part needs the thread of its call");
    }
  }

  /** Whether {@link #end} has nothing left to do. */
  public boolean hasEnded() {
    return ended.getCount() == 0;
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

  private boolean take(@Nullable Thread by) {
    try (var _ = lock.hold()) {
      if (isTaken) {
        return false;
      }
      isTaken = true;
      runner = by;
      return true;
    }
  }

  private void interruptRunner() {
    try (var _ = lock.hold()) {
      if (runner != null) {
        runner.interrupt();
      }
    }
  }

  private void runAside() {
    if (!take(Thread.currentThread())) {
      return;
    }
    try {
      T result = ScopedValue.where(IS_ASIDE, true).call(part::get);
      outcome = () -> result;
    } catch (Throwable e) {
      outcome = () -> Undeclared.raise(e);
    } finally {
      try (var _ = lock.hold()) {
        runner = null;
      }
      boolean _ = Thread.interrupted(); // it was meant for the part
      ended.countDown();
    }
  }
}
