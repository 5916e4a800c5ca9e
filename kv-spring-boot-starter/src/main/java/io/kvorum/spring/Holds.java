// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ThreadPool;
import io.kvorum.api.lock.Lease;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The local table of a lock adapter. Threads queue here for a key, and only the first thread calls
 * the store. Thread-safe.
 *
 * <ol>
 *   <li>A key has at most one hold, and so this process has at most one claim for it in the store.
 *   <li>The thread that has waited longest gets the next hold.
 *   <li>A hold ends after its release has succeeded, however often the release must be repeated.
 *   <li>The table has no entry for a key without a hold.
 *   <li>A closed table grants nothing. Its existing holds continue.
 * </ol>
 *
 * @param <C> the claim in the store that a hold stands for
 */
@SuppressWarnings("CollectionUndefinedEquality") // a waiter is its future
final class Holds<C> {

  private static final Logger LOG = LoggerFactory.getLogger(Holds.class);
  private static final long PAUSE_MILLIS = 500;

  // Immutable after construction.
  private final ReplicatedKv kv;
  private final Lease lease;
  private final ThreadPool timer;
  private final ExecutorService calls; // these threads wait for the store
  private final Object mutex = new Object();

  // Guarded by mutex.
  private final Map<String, Hold> holds = new HashMap<>();
  private boolean isClosed;

  /** The table closes the lease, once the table is closed and has no granted hold. */
  Holds(ReplicatedKv kv, Lease lease) {
    this.kv = kv;
    this.lease = lease;
    ClassLoader loader = Daemons.callersLoader(Holds.class);
    this.timer = new ThreadPool(1, Daemons.factory("kvorum-holds", loader));
    this.calls = new ThreadPool(ThreadPool.UNBOUNDED, Daemons.factory("kvorum-holds-call", loader));
  }

  /** Creates a hold of the key; returns null if the key already has a hold. */
  @Nullable Hold tryEnter(String key) {
    synchronized (mutex) {
      refuseIfClosed();
      if (holds.containsKey(key)) {
        return null;
      }
      Hold hold = new Hold(key, new LinkedHashSet<>());
      holds.put(key, hold);
      return hold;
    }
  }

  /** Waits for a hold of the key, ignoring interrupts. */
  Hold enter(String key) {
    CompletableFuture<Hold> turn = queue(key);
    boolean isOver = Blocking.despiteInterrupts(() -> await(turn, Long.MAX_VALUE));
    return requireNonNull(result(key, turn, isOver));
  }

  /** Waits for a hold of the key; null if the time passes first. */
  @Nullable Hold enter(String key, long nanos) throws InterruptedException {
    CompletableFuture<Hold> turn = queue(key);
    try {
      return result(key, turn, await(turn, nanos));
    } catch (InterruptedException e) {
      giveUp(key, turn);
      throw e;
    }
  }

  private boolean await(CompletableFuture<Hold> turn, long nanos) throws InterruptedException {
    return Blocking.unlessClosed(
        this::isStoreClosed, nanos, part -> Blocking.isDoneWithin(turn, part));
  }

  private @Nullable Hold result(String key, CompletableFuture<Hold> turn, boolean isOver) {
    if (isOver && turn.isCompletedExceptionally()) {
      throw closed();
    } else if (isOver) {
      return Blocking.join(turn);
    }
    giveUp(key, turn);
    if (isStoreClosed()) {
      throw new UnavailableException("the node or client of the lock is closed", null);
    }
    return null;
  }

  private boolean isStoreClosed() {
    return StoreInternals.of(kv).isClosedForGood();
  }

  private CompletableFuture<Hold> queue(String key) {
    synchronized (mutex) {
      Hold free = tryEnter(key);
      CompletableFuture<Hold> turn = new CompletableFuture<>();
      if (free == null) {
        requireNonNull(holds.get(key)).waiters.add(turn);
      } else {
        turn.complete(free);
      }
      return turn;
    }
  }

  private void giveUp(String key, CompletableFuture<Hold> turn) {
    synchronized (mutex) {
      Hold current = holds.get(key);
      if (current != null) {
        current.waiters.remove(turn);
      }
    }
    var _ = turn.thenAccept(Hold::leave); // the hold was handed over at the same time
  }

  /** The claim of the key's hold; null unless that hold is granted. */
  @Nullable C claim(String key) {
    synchronized (mutex) {
      Hold hold = holds.get(key);
      return hold == null ? null : hold.claim;
    }
  }

  /** The claims of all granted holds. */
  List<C> claims() {
    synchronized (mutex) {
      return holds.values().stream().map(hold -> hold.claim).filter(Objects::nonNull).toList();
    }
  }

  /** The threads that have a hold or wait for one. */
  int size() {
    synchronized (mutex) {
      return holds.values().stream().mapToInt(hold -> 1 + hold.waiters.size()).sum();
    }
  }

  boolean isClosed() {
    synchronized (mutex) {
      return isClosed;
    }
  }

  void refuseIfClosed() {
    synchronized (mutex) {
      if (isClosed) {
        throw closed();
      }
    }
  }

  private static IllegalStateException closed() {
    return new IllegalStateException("the lock registry or provider is closed");
  }

  /** Ends the waits. Granted holds keep the lease until the last of them ends. */
  void close() {
    synchronized (mutex) {
      isClosed = true;
      for (Hold hold : holds.values()) {
        hold.waiters.forEach(turn -> turn.completeExceptionally(closed()));
        hold.waiters.clear();
      }
    }
    closeLeaseIfUnused();
  }

  private void closeLeaseIfUnused() {
    if (isClosed() && claims().isEmpty()) {
      lease.close();
    }
  }

  /**
   * Runs a write, also in an interrupted thread. If the write fails, the call returns, and the
   * write is repeated in the background while it is needed and the replica runs.
   *
   * @param then runs after the last try
   */
  void persist(String what, Runnable write, BooleanSupplier isNeeded, Runnable then) {
    boolean wasInterrupted = Thread.interrupted(); // as a job's thread is when its service stops
    try {
      KvException failure = attempt(write, isNeeded, then);
      if (failure != null) {
        LOG.warn(
            "{} has failed and will be retried in the background: {}", what, failure.toString());
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private @Nullable KvException attempt(Runnable write, BooleanSupplier isNeeded, Runnable then) {
    boolean repeats = false;
    try {
      write.run();
      return null;
    } catch (KvException e) {
      repeats = isNeeded.getAsBoolean() && !hasStopped();
      return e;
    } catch (StackOverflowError e) { // callers do not repeat an unlock, so another stack must
      repeats = true;
      return null;
    } finally {
      if (repeats) {
        var _ =
            later(
                TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS), () -> attempt(write, isNeeded, then));
      } else {
        then.run();
      }
    }
  }

  private boolean hasStopped() {
    return StoreInternals.of(kv).leaseLog().hasStopped();
  }

  private Future<?> later(long nanos, Runnable task) {
    return timer.schedule(() -> calls.execute(task), nanos);
  }

  /** The right to claim a key in the store, and later the claim. Any thread may end it. */
  final class Hold {
    private final String key;

    // Guarded by the table.
    private final Set<CompletableFuture<Hold>> waiters; // passed on to the next hold
    private @Nullable C claim;
    private @Nullable Future<?> alarm;

    private Hold(String key, Set<CompletableFuture<Hold>> waiters) {
      this.key = key;
      this.waiters = waiters;
    }

    /**
     * The store has granted the claim.
     *
     * @throws IllegalStateException if the table was closed meanwhile; release the claim then
     */
    void grant(C granted) {
      synchronized (mutex) {
        refuseIfClosed();
        claim = granted;
      }
    }

    /** Runs a task after a delay, unless the hold ends or gets another alarm first. */
    void alarm(long nanos, Runnable task) {
      synchronized (mutex) {
        cancelAlarm();
        alarm = isCurrent() ? later(nanos, task) : null;
      }
    }

    private void cancelAlarm() {
      if (alarm != null) {
        alarm.cancel(false);
      }
    }

    boolean isCurrent() {
      synchronized (mutex) {
        return holds.get(key) == this;
      }
    }

    /** Ends the hold once the release has succeeded, see {@link #persist}. */
    void release(Runnable release) {
      persist("Releasing the lock \"" + key + "\"", release, this::isCurrent, this::leave);
    }

    /**
     * As {@link #release}, but for a claim that was not granted, and in the background: the caller
     * has waited for the store already. Once the table is closed, the claim ends with the lease.
     */
    void takeBack(Runnable undo) {
      synchronized (mutex) {
        cancelAlarm();
      }
      String what = "Undoing the acquisition of the lock \"" + key + "\"";
      calls.execute(() -> persist(what, undo, () -> !isClosed(), this::leave));
    }

    /** Ends a hold that has nothing in the store. Ending it again does nothing. */
    void leave() {
      synchronized (mutex) {
        if (!isCurrent()) {
          return;
        }
        cancelAlarm();
        if (waiters.isEmpty()) {
          holds.remove(key);
        } else {
          CompletableFuture<Hold> turn = waiters.iterator().next();
          waiters.remove(turn);
          Hold next = new Hold(key, waiters);
          holds.put(key, next);
          turn.complete(next);
        }
      }
      closeLeaseIfUnused();
    }
  }
}
