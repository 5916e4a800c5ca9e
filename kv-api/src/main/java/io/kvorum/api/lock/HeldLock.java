// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.Guard;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.time.HostTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A lock, a permit of a semaphore or a leadership, while it is held. The lock belongs to this
 * object, not to a thread: any thread may use it. {@link #close} releases it.
 *
 * <p>No process can be sure that it still holds a lock: it may have stopped for a minute since its
 * last check. So pass the lock to the store with {@link ReplicatedKv#guardedBy}. A guarded write
 * happens only if the lock is still held when the write takes its place in the log. For a system
 * outside of the store, send the {@link #token} with each request, and let that system refuse a
 * lower token than the highest that it has seen.
 *
 * <pre>{@code
 * HeldLock lock = lease.lock("report", Duration.ofSeconds(5));
 * lock.onLost(Thread.currentThread()::interrupt); // told before others can have it
 * ReplicatedKv guarded = kv.guardedBy(lock);
 * guarded.write(List.of(Mutation.put(key, value)));
 * long token = lock.token(); // for systems outside, which refuse a lower token than before
 * lock.close();
 * }</pre>
 */
public final class HeldLock implements Guard, AutoCloseable {

  private enum State {
    HELD,
    /**
     * The lock's validity was seen to have ended, and the lease has not called the listeners yet.
     */
    OVERDUE,
    LOST,
    RELEASED
  }

  /** How long a renewal may take to end a doubt: enough for an election. */
  private static final long MAX_DOUBT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final Backoff POLLS = Backoff.ofMillis(1, 100);

  private final ShortLock mutex = new ShortLock();
  private final Claim claim;
  private final SeatKey seat;
  private final long token;

  // guarded by mutex
  private final List<Runnable> listeners = new ArrayList<>();
  private Validity validity;
  private State state = State.HELD;

  /** Set while only the wall clock is past the validity: it was stepped, or the host suspended. */
  private @Nullable HostTime inDoubtSince;

  HeldLock(Claim claim, int seat, long token, Validity validity) {
    this.claim = claim;
    this.seat = new SeatKey(claim.request().lock(), seat);
    this.token = token;
    this.validity = validity;
  }

  /** Returns the name of the lock. */
  public String name() {
    return seat.lock();
  }

  /**
   * Returns a number that rises with each holder of the lock: the timestamp of the commit that gave
   * the lock to this holder.
   */
  public long token() {
    return token;
  }

  /**
   * Returns whether the lock is certainly held now. The result turns false before the group gives
   * the lock to another holder, and never turns true again. After a release that an operator has
   * forced, the result turns false within a third of the time to live; guarded writes are refused
   * at once.
   *
   * <p>The call does not wait, unless the wall clock has jumped past the end of the lease. The host
   * may then have been suspended, so the call waits for one renewal, ignoring interrupts. Without
   * an answer in ten seconds, or if the store is closed, the lock is lost.
   */
  public boolean isHeld() {
    StackReserve.checkStep();
    return Blocking.despiteInterrupts(() -> {
      for (int polls = 0; isInDoubt(); polls++) {
        claim.renewer.renewIfDue();
        TimeUnit.NANOSECONDS.sleep(POLLS.nanos(polls)); // the validity does not know its locks
      }
      try (var _ = mutex.hold()) {
        return state == State.HELD;
      }
    });
  }

  private boolean isInDoubt() {
    try (var _ = mutex.hold()) {
      return mayBeHeld() && inDoubtSince != null;
    }
  }

  /** As {@link #isHeld}, but true while in doubt. Never waits. */
  boolean mayBeHeld() {
    try (var _ = mutex.hold()) {
      if (validity.lasts()) {
        inDoubtSince = null;
      } else if (state == State.HELD) {
        HostTime now = claim.renewer.now();
        if (inDoubtSince == null) {
          inDoubtSince = now;
        }
        if (validity.hasEnded()
            || claim.renewer.hasStopped()
            || now.minNanosSince(inDoubtSince) >= MAX_DOUBT_NANOS) {
          state = State.OVERDUE;
        }
      }
      return state == State.HELD;
    }
  }

  /**
   * Runs the listener, in a thread of the library, when the lock is lost without a {@link #close},
   * also when its lease is closed. If the lock is already lost, the listener runs at once. You may
   * add several listeners; a listener that blocks does not delay the others.
   */
  public void onLost(Runnable listener) {
    StackReserve.check();
    Preconditions.notNull(listener, "listener");
    try (var _ = mutex.hold()) {
      if (state == State.RELEASED) {
        return;
      } else if (state != State.LOST) {
        listeners.add(listener);
        return;
      }
    }
    callLater(listener);
  }

  private void callLater(Runnable listener) {
    claim.renewer.callBack(() -> ApplicationCode.runReportingUncaught(listener::run));
  }

  /**
   * Throws {@link LockLostException} if the lock is no longer held at the commit of this
   * transaction. A renewal of the lease does not conflict with the transaction.
   */
  @Override
  public void check(Transaction transaction) {
    StackReserve.checkStep();
    Seat found = mayBeHeld() ? LockTable.seat(transaction, seat) : null;
    if (found == null && mayBeHeld() && !claim.renewer.kv.owns(transaction)) {
      throw new InvalidArgumentException(
          "the lock \"" + name() + "\" belongs to another store, so it cannot guard this write");
    } else if (found == null || !found.owner().equals(claim.id)) {
      throw new LockLostException(name(), seat.encode());
    }
  }

  /**
   * Releases the lock, even in an interrupted thread, and passes it to the caller that has waited
   * longest. If the store cannot be reached within its timeout, the call returns, and the lease
   * tries again until it is closed. A second close does nothing.
   */
  @Override
  public void close() {
    StackReserve.check();
    try (var _ = mutex.hold()) {
      if (state == State.LOST || state == State.RELEASED) {
        return;
      }
      state = State.RELEASED;
      listeners.clear();
    }
    claim.renewer.runAndAwait(claim::giveBack, claim.left);
  }

  int seat() {
    return seat.number();
  }

  /** From now on these renewals keep the lock. A renewal that comes too late does not revive it. */
  void validFor(Validity renewals) {
    try (var _ = mutex.hold()) {
      if (mayBeHeld()) {
        validity = renewals;
      }
    }
  }

  /** No further renewal keeps the lock, until {@link #validFor}. */
  void freeze() {
    try (var _ = mutex.hold()) {
      validity = validity.frozen();
    }
  }

  /** Calls the listeners; returns false if the lock was already lost or released. */
  boolean lose() {
    List<Runnable> told;
    try (var _ = mutex.hold()) {
      if (state == State.LOST || state == State.RELEASED) {
        return false;
      }
      state = State.LOST;
      told = List.copyOf(listeners);
      listeners.clear();
    }
    told.forEach(this::callLater);
    return true;
  }
}
