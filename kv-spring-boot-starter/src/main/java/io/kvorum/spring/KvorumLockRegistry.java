// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.util.ClassUtils;

/**
 * Spring Integration's locks on a {@link Lease}. A lock belongs to a thread and is reentrant. Each
 * lock is the lease's lock of the same name. On Spring Integration 7 each lock is a {@code
 * DistributedLock}. Thread-safe.
 *
 * <p>A lock without a time to live of its own lasts until it is unlocked, or its thread or process
 * has ended. If a lock was lost or has expired, {@code unlock} throws {@link
 * ConcurrentModificationException}. Re-entry and {@code renewLock} reset a lock's time to live.
 *
 * <p>If a thread re-enters a lock that it has lost, {@code tryLock} returns false and {@code lock}
 * throws {@link ConcurrentModificationException}. Other threads of the process stay blocked until
 * the holder learns of the loss. {@code LockRegistryLeaderInitiator} does so at its next heartbeat.
 *
 * <p>Threads queue in memory in the order of their arrival, and only the first waits in the store.
 * A process can hold or wait for 10,000 keys, with any number of threads.
 *
 * <p>Declare a registry of your own as {@code LockRegistry<?>}, because this class also supports
 * Spring Integration 6.
 */
@SuppressWarnings("rawtypes") // the interfaces have no type parameter in Spring Integration 6
public final class KvorumLockRegistry
    implements ExpirableLockRegistry, RenewableLockRegistry, AutoCloseable {

  private static final Duration MAX_WAIT = Duration.ofDays(366);
  private static final int MAX_REMEMBERED = 10_000;

  /** Stands for "no time to live". */
  private static final long UNTIMED = 0;

  private static final boolean HAS_DISTRIBUTED_LOCK =
      ClassUtils.isPresent(
          "org.springframework.integration.support.locks.DistributedLock",
          KvorumLockRegistry.class.getClassLoader());

  // Immutable after construction.
  private final Lease lease;
  private final long leaseNanos;
  private final Holds<Ownership> holds;

  /**
   * For the locks that ended most recently: how many unlock calls each thread still owes. Guarded
   * by itself.
   */
  private final Map<Owner, Integer> ended = new LinkedHashMap<>();

  private record Owner(String name, long thread) {}

  /**
   * Creates a registry of locks in this store. Close the registry before the store.
   *
   * @param timeToLive how long a dead process or thread keeps its locks, see {@link Lease#open}
   */
  public KvorumLockRegistry(ReplicatedKv kv, Duration timeToLive) {
    this.lease = Lease.open(kv, timeToLive);
    this.leaseNanos = timeToLive.toNanos();
    this.holds = new Holds<>(kv, lease);
  }

  /**
   * Returns the lock of a name. The locks of one name are equal.
   *
   * @throws InvalidArgumentException if the key is not a String
   */
  @Override
  public Lock obtain(Object lockKey) {
    if (HAS_DISTRIBUTED_LOCK) { // to verify a conditional expression, the JVM would load the class
      return new TimedLock(name(lockKey));
    }
    return new ThreadLock(name(lockKey));
  }

  /** As {@link #renewLock(Object, Duration)}, with the registry's time to live. */
  @Override
  public void renewLock(Object lockKey) {
    renew(name(lockKey), leaseNanos);
  }

  /**
   * Resets the time to live of a lock. A lock that was taken without a time to live still has none.
   *
   * @throws IllegalMonitorStateException if this thread has not taken the lock
   * @throws IllegalStateException if the lock was lost, or has expired
   */
  @Override
  public void renewLock(Object lockKey, Duration timeToLive) {
    renew(name(lockKey), nanos(timeToLive));
  }

  private void renew(String name, long nanos) {
    StackReserve.checkStep();
    Ownership own = own(name);
    if (own != null && own.renew(nanos)) {
      return;
    }
    synchronized (ended) {
      throw own != null || ended.containsKey(caller(name))
          ? new IllegalStateException("the lock \"" + name + "\" was lost before it was renewed")
          : notOwned(name);
    }
  }

  /** Does nothing: the registry keeps only locks that are held. */
  @Override
  public void expireUnusedOlderThan(long age) {}

  /**
   * Ends the waits for locks, and refuses further attempts with IllegalStateException. A held lock
   * stays held until it is unlocked, or its store closes.
   */
  @Override
  public void close() {
    StackReserve.check();
    holds.close();
    holds.claims().forEach(Ownership::endWhenLost);
  }

  /** The number of threads that hold a lock or wait for one. */
  int size() {
    return holds.size();
  }

  private @Nullable Ownership own(String name) {
    Ownership current = holds.claim(name);
    return current != null && current.thread == Thread.currentThread() ? current : null;
  }

  private static Owner caller(String name) {
    return new Owner(name, Thread.currentThread().threadId());
  }

  private static String name(Object lockKey) {
    if (lockKey instanceof String name) {
      return name;
    }
    throw new InvalidArgumentException("the key of a lock must be a String, but is " + lockKey);
  }

  private static long nanos(@Nullable Duration timeToLive) {
    if (timeToLive == null || timeToLive.isNegative() || timeToLive.isZero()) {
      throw new InvalidArgumentException("ttl is " + timeToLive + "; it must be positive");
    }
    return Math.min(TimeUnit.NANOSECONDS.convert(timeToLive), Long.MAX_VALUE / 2);
  }

  private static IllegalMonitorStateException notOwned(String name) {
    return new IllegalMonitorStateException("this thread does not hold the lock \"" + name + "\"");
  }

  /* The exception of Spring Integration's own registries. */
  private static ConcurrentModificationException lost(String name) {
    return new ConcurrentModificationException(
        "the lock \"" + name + "\" was lost while this thread held it");
  }

  private enum Reentry {
    ENTERED,
    LOST,
    NOT_HELD
  }

  /**
   * A thread's lock, from its first entry to its end. A lock that the lease has lost keeps its hold
   * until the thread has learned of the loss, so that no other thread of this process enters at the
   * same time.
   */
  private final class Ownership {
    private final Thread thread = Thread.currentThread();
    private final Holds<Ownership>.Hold hold;
    private final HeldLock lock;
    private final Object mutex = new Object();

    // Guarded by mutex.
    private int entries;
    private int firstUntimed; // the outermost entry without a time to live; 0: there is none
    private long deadline = System.nanoTime();
    private boolean hasEnded;

    Ownership(Holds<Ownership>.Hold hold, HeldLock lock) {
      this.hold = hold;
      this.lock = lock;
    }

    void enter(long timeToLive) {
      synchronized (mutex) {
        entries++;
        if (timeToLive != UNTIMED) {
          deadline = System.nanoTime() + timeToLive;
        } else if (firstUntimed == 0) {
          firstUntimed = entries;
        }
        setAlarm();
      }
    }

    /*
     * A lost lock is not acquired again here: another process may have held it meanwhile, and the
     * leader election learns of a loss only by this result. The election does not unlock after
     * that.
     */
    Reentry reenter(long timeToLive) {
      synchronized (mutex) {
        if (hasEnded) {
          return Reentry.NOT_HELD;
        } else if (lock.isHeld()) {
          enter(timeToLive);
          return Reentry.ENTERED;
        }
      }
      boolean wasTimed = isOver();
      endIf(() -> true);
      return wasTimed ? Reentry.NOT_HELD : Reentry.LOST;
    }

    boolean renew(long timeToLive) {
      synchronized (mutex) {
        if (hasEnded || !lock.isHeld()) {
          return false;
        }
        deadline = System.nanoTime() + timeToLive;
        setAlarm();
        return true;
      }
    }

    /** Returns false if the ownership had already ended. */
    boolean unlock() {
      synchronized (mutex) {
        if (hasEnded) {
          return false;
        } else if (--entries > 0) {
          if (entries < firstUntimed) { // that entry had set the registry's time to live
            firstUntimed = 0;
            long now = System.nanoTime();
            deadline = now + Math.max(deadline - now, leaseNanos);
            setAlarm();
          }
          return true;
        }
        hasEnded = true;
      }
      boolean wasHeld = lock.isHeld();
      hold.release(lock::close);
      if (!wasHeld) {
        throw lost(lock.name());
      }
      return true;
    }

    private void setAlarm() {
      long nanos = firstUntimed == 0 ? deadline - System.nanoTime() : leaseNanos;
      hold.alarm(nanos, this::look);
    }

    private void look() {
      endIf(this::isOver);
      synchronized (mutex) {
        if (!hasEnded) {
          setAlarm();
        }
      }
    }

    private boolean isOver() {
      synchronized (mutex) {
        return firstUntimed == 0 ? System.nanoTime() - deadline >= 0 : !thread.isAlive();
      }
    }

    void endWhenLost() {
      lock.onLost(() -> endIf(() -> true));
    }

    private void endIf(BooleanSupplier condition) {
      synchronized (mutex) {
        if (hasEnded || !condition.getAsBoolean()) {
          return;
        }
        hasEnded = true;
        synchronized (ended) {
          ended.put(new Owner(lock.name(), thread.threadId()), entries);
          if (ended.size() > MAX_REMEMBERED) {
            ended.remove(ended.keySet().iterator().next());
          }
        }
      }
      hold.release(lock::close);
    }
  }

  /** All objects of one name are the same lock. */
  private class ThreadLock implements Lock {

    private final String name;

    ThreadLock(String name) {
      this.name = name;
    }

    @Override
    public void lock() {
      lockFor(UNTIMED);
    }

    final void lockFor(long timeToLive) {
      Reentry reentry = reenter(timeToLive);
      if (reentry == Reentry.LOST) {
        throw lost(name);
      } else if (reentry == Reentry.NOT_HELD
          && !claim(holds.enter(name), timeToLive, () -> awaited(MAX_WAIT))) {
        throw new LockBusyException(name, MAX_WAIT);
      }
    }

    @Override
    public boolean tryLock() {
      Reentry reentry = reenter(UNTIMED);
      return reentry == Reentry.NOT_HELD
          ? claim(holds.tryEnter(name), UNTIMED, () -> awaited(Duration.ZERO))
          : reentry == Reentry.ENTERED;
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      boolean wasOwned = own(name) != null;
      if (!tryLockFor(Long.MAX_VALUE, UNTIMED)) {
        throw wasOwned ? lost(name) : new LockBusyException(name, MAX_WAIT);
      }
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      return tryLockFor(unit.toNanos(time), UNTIMED);
    }

    final boolean tryLockFor(long waitNanos, long timeToLive) throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Reentry reentry = reenter(timeToLive);
      if (reentry != Reentry.NOT_HELD) {
        return reentry == Reentry.ENTERED;
      }
      long wait = Math.min(Math.max(waitNanos, 0), MAX_WAIT.toNanos());
      long end = System.nanoTime() + wait;
      try {
        return claim(
            holds.enter(name, wait),
            timeToLive,
            () -> lease.lock(name, Duration.ofNanos(Math.max(end - System.nanoTime(), 0))));
      } catch (UnavailableException e) {
        if (Thread.interrupted()) {
          throw (InterruptedException) new InterruptedException().initCause(e);
        }
        throw e;
      }
    }

    private Reentry reenter(long timeToLive) {
      StackReserve.check();
      Ownership own = own(name);
      return own == null ? Reentry.NOT_HELD : own.reenter(timeToLive);
    }

    private HeldLock awaited(Duration wait) {
      try {
        return Blocking.join(lease.lockAsync(name, wait));
      } catch (CompletionException e) {
        throw e.getCause() instanceof RuntimeException cause ? cause : e;
      }
    }

    /* The lease settles a claim that fails, so that no key of the claim stays in the store. */
    private boolean claim(
        Holds<Ownership>.@Nullable Hold hold, long timeToLive, Supplier<HeldLock> store) {
      if (hold == null) {
        return false;
      }
      HeldLock lock;
      try {
        lock = store.get();
      } catch (LockBusyException e) {
        hold.leave();
        return false;
      } catch (RuntimeException | Error e) {
        hold.leave();
        throw e;
      }
      Ownership own = new Ownership(hold, lock);
      try {
        hold.grant(own);
      } catch (IllegalStateException e) {
        hold.release(lock::close);
        throw e;
      }
      own.enter(timeToLive);
      return true;
    }

    @Override
    public void unlock() {
      StackReserve.checkStep();
      Ownership own = own(name);
      if (own != null && own.unlock()) {
        return;
      }
      synchronized (ended) {
        Integer entries = ended.remove(caller(name));
        if (entries == null) {
          throw notOwned(name);
        } else if (entries == 1) {
          throw lost(name);
        }
        ended.put(caller(name), entries - 1);
      }
    }

    @Override
    public Condition newCondition() {
      throw new UnsupportedOperationException("a distributed lock does not support conditions");
    }

    private KvorumLockRegistry registry() {
      return KvorumLockRegistry.this;
    }

    @Override
    public final boolean equals(@Nullable Object other) {
      return other instanceof ThreadLock lock
          && lock.registry() == registry()
          && lock.name.equals(name);
    }

    @Override
    public final int hashCode() {
      return name.hashCode();
    }

    @Override
    public final String toString() {
      return "lock \"" + name + "\"";
    }
  }

  /** The lock of Spring Integration 7. Each acquisition resets the time to live. */
  private final class TimedLock extends ThreadLock implements DistributedLock {

    TimedLock(String name) {
      super(name);
    }

    @Override
    public void lock(Duration timeToLive) {
      lockFor(nanos(timeToLive));
    }

    @Override
    public boolean tryLock(Duration wait, Duration timeToLive) throws InterruptedException {
      return tryLockFor(TimeUnit.NANOSECONDS.convert(wait), nanos(timeToLive));
    }
  }
}
