// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.Guard;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.util.ArrayList;
import java.util.List;

/**
 * A lock, a permit of a semaphore or a leadership, while it is held. It belongs to this object, not
 * to a thread: any thread may use it. {@link #close} releases it.
 *
 * <p>No process can be sure that it still holds a lock: it may have stopped for a minute since it
 * asked. So hand the lock to the store with {@link ReplicatedKv#guardedBy}. A guarded write happens
 * only if the lock is still held when the write takes its place in the log. For a system outside of
 * the store, send the {@link #token} with each request, and let that system refuse a lower token
 * than it has seen.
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

  private final ReplicatedKv kv;
  private final LockTable table;
  private final LockTable.Wish wish;
  private final LockTable.SeatKey seat;
  private final Renewals renewals;
  private final long token;
  private final Life life = new Life();
  private volatile long until;

  // guarded by this
  private final List<Runnable> listeners = new ArrayList<>();
  private boolean isLost;
  private boolean isReleased; // by close, before it was lost

  HeldLock(
      ReplicatedKv kv,
      LockTable table,
      LockTable.Wish wish,
      LockTable.SeatKey seat,
      Renewals renewals,
      long token,
      long until) {
    this.kv = kv;
    this.table = table;
    this.wish = wish;
    this.seat = seat;
    this.renewals = renewals;
    this.token = token;
    this.until = until;
  }

  Renewals.Entry life() {
    return life;
  }

  /** The name of the lock. */
  public String name() {
    return wish.lock();
  }

  /**
   * A number that rises with each holder of the lock: the timestamp of the commit that gave the
   * lock to this one.
   */
  public long token() {
    return token;
  }

  /**
   * Whether the lock is certainly held now. It turns false before the group gives the lock to
   * somebody else, and never turns true again.
   */
  public synchronized boolean isHeld() {
    return !isLost && until - System.nanoTime() > 0;
  }

  /**
   * Runs the listener, in a thread of its own, when the lock is lost without a {@link #close}, also
   * when its lease is closed. If the lock is lost already, it runs at once. You may add several
   * listeners.
   */
  public void onLost(Runnable listener) {
    if (listener == null) {
      throw new InvalidArgumentException("listener is null; it must not be");
    }
    synchronized (this) {
      if (isReleased) {
        return;
      } else if (!isLost) {
        listeners.add(listener);
        return;
      }
    }
    tell(listener);
  }

  /**
   * Throws {@link LockLostException} if the lock is no longer held at the commit of this
   * transaction.
   */
  @Override
  public void check(Transaction transaction) {
    boolean mayHold = isHeld() || renewals.isClosingIn(transaction);
    if (!mayHold || !table.holds(transaction, wish, seat)) {
      throw new LockLostException(name(), LockTable.key(seat));
    }
  }

  /**
   * Releases the lock, and the one who has waited longest gets it. If the store cannot be reached,
   * the lock is free when its time to live has passed. Closing it again does nothing.
   */
  @Override
  public void close() {
    boolean wasHeld = renewals.remove(life);
    synchronized (this) {
      isReleased |= wasHeld;
      isLost = true;
      listeners.clear();
    }
    if (wasHeld) {
      boolean unused = Renewals.release(kv, life::leave);
    }
  }

  private void lose() {
    List<Runnable> told;
    synchronized (this) {
      isLost = true;
      told = List.copyOf(listeners);
      listeners.clear();
    }
    told.forEach(this::tell);
  }

  private void tell(Runnable listener) {
    Thread thread = new Thread(listener, "kvorum-lock-lost-" + name());
    thread.setDaemon(true);
    thread.start();
  }

  /** Its entry in the store. */
  private final class Life implements Renewals.Entry {

    @Override
    public boolean renew(Transaction tx) {
      return table.renew(tx, wish, seat);
    }

    @Override
    public void leave(Transaction tx) {
      table.leave(tx, wish, null);
    }

    @Override
    public void renewed(long later) {
      synchronized (HeldLock.this) {
        if (isHeld()) { // a renewal that ends too late revives nothing
          until = later;
        }
      }
    }

    @Override
    public long until() {
      return until;
    }

    @Override
    public void lost() {
      lose();
    }
  }
}
