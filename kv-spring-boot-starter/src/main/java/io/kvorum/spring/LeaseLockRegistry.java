// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.util.ClassUtils;

/**
 * Spring Integration's locks on a {@link Lease}. A lock belongs to a thread and is reentrant. It is
 * the lease's lock of the same name. Thread-safe.
 */
@SuppressWarnings("rawtypes") // the interface has no type parameter in Spring Integration 6
final class LeaseLockRegistry implements ExpirableLockRegistry, AutoCloseable {

  private static final Duration LONGEST_WAIT = Duration.ofDays(366);
  private static final boolean HAS_DISTRIBUTED_LOCK =
      ClassUtils.isPresent(
          "org.springframework.integration.support.locks.DistributedLock",
          LeaseLockRegistry.class.getClassLoader());

  private final Lease lease;
  private final Map<Holder, Hold> holds = new ConcurrentHashMap<>();

  private record Holder(String name, Thread thread) {}

  /**
   * A lock that a thread has taken.
   *
   * @param count how often
   * @param alarm completes when its time to live is over, if it has one
   */
  private record Hold(HeldLock lock, int count, CompletableFuture<Boolean> alarm) {

    Hold plus(int entries) {
      return new Hold(lock, count + entries, alarm);
    }

    void release() {
      alarm.cancel(false);
      lock.close();
    }
  }

  /** The registry closes the lease. */
  LeaseLockRegistry(Lease lease) {
    this.lease = lease;
  }

  @Override
  public Lock obtain(Object lockKey) {
    if (!(lockKey instanceof String name)) {
      throw new InvalidArgumentException("the key of a lock must be a String, but is " + lockKey);
    }
    return HAS_DISTRIBUTED_LOCK ? new TimedLock(name) : new ThreadLock(name);
  }

  /** Does nothing: the registry remembers only locks that are held. */
  @Override
  public void expireUnusedOlderThan(long age) {}

  @Override
  public void close() {
    lease.close();
  }

  /** All objects of one name are the same lock. */
  private class ThreadLock implements Lock {

    private final String name;

    ThreadLock(String name) {
      this.name = name;
    }

    private Holder caller() {
      return new Holder(name, Thread.currentThread());
    }

    final @Nullable Hold hold() {
      return holds.get(caller());
    }

    @Override
    public void lock() {
      if (!enterUninterruptibly(LONGEST_WAIT)) {
        throw notEntered();
      }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      if (!enter(LONGEST_WAIT)) {
        throw notEntered();
      }
    }

    @Override
    public boolean tryLock() {
      return enterUninterruptibly(Duration.ZERO);
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      long nanos = Math.min(Math.max(unit.toNanos(time), 0), LONGEST_WAIT.toNanos());
      return enter(Duration.ofNanos(nanos));
    }

    private boolean enter(Duration wait) throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Hold hold = hold();
      try {
        return hold == null ? entered(lease.lock(name, wait)) : reenter(hold);
      } catch (UnavailableException e) {
        if (Thread.interrupted()) {
          throw (InterruptedException) new InterruptedException().initCause(e);
        }
        return falseIfBusy(e);
      }
    }

    private boolean enterUninterruptibly(Duration wait) {
      Hold hold = hold();
      try {
        return hold == null ? entered(lease.lockAsync(name, wait).join()) : reenter(hold);
      } catch (CompletionException e) {
        return falseIfBusy(e.getCause() instanceof RuntimeException cause ? cause : e);
      }
    }

    private boolean falseIfBusy(RuntimeException why) {
      if (why instanceof LockBusyException) {
        return false;
      }
      throw why;
    }

    private boolean entered(HeldLock lock) {
      holds.put(caller(), new Hold(lock, 1, new CompletableFuture<>()));
      return true;
    }

    /*
     * A lost lock is not taken anew here: another process may have held it meanwhile, and the
     * leader election learns of a loss only by this answer. It does not unlock after that.
     */
    private boolean reenter(Hold hold) {
      if (!hold.lock().isHeld()) {
        holds.remove(caller());
        hold.release();
        return false;
      }
      holds.put(caller(), hold.plus(1));
      return true;
    }

    @Override
    public void unlock() {
      Hold hold = hold();
      if (hold == null) {
        throw new IllegalMonitorStateException(
            "this thread does not hold the lock \"" + name + "\", or has lost it");
      } else if (hold.count() > 1) {
        holds.put(caller(), hold.plus(-1));
        return;
      }
      holds.remove(caller());
      boolean wasHeld = hold.lock().isHeld();
      hold.release();
      if (!wasHeld) { // the exception of Spring Integration's own registries
        throw new ConcurrentModificationException(
            "the lock \"" + name + "\" was lost before it was unlocked");
      }
    }

    private RuntimeException notEntered() {
      return new ConcurrentModificationException(
          "the lock \""
              + name
              + "\" was lost while this thread held it, or stayed busy for a year");
    }

    @Override
    public Condition newCondition() {
      throw new UnsupportedOperationException("a distributed lock has no conditions");
    }
  }

  /** The lock of Spring Integration 7. A time to live counts from the thread's first entry. */
  private final class TimedLock extends ThreadLock implements DistributedLock {

    TimedLock(String name) {
      super(name);
    }

    @Override
    public void lock(Duration timeToLive) {
      long nanos = nanos(timeToLive);
      lock();
      releaseAfter(nanos);
    }

    @Override
    public boolean tryLock(Duration wait, Duration timeToLive) throws InterruptedException {
      long nanos = nanos(timeToLive);
      boolean isTaken = tryLock(TimeUnit.NANOSECONDS.convert(wait), TimeUnit.NANOSECONDS);
      if (isTaken) {
        releaseAfter(nanos);
      }
      return isTaken;
    }

    private long nanos(Duration timeToLive) {
      if (timeToLive.isNegative() || timeToLive.isZero()) {
        throw new InvalidArgumentException("ttl is " + timeToLive + ", it must be positive");
      }
      return TimeUnit.NANOSECONDS.convert(timeToLive);
    }

    private void releaseAfter(long nanos) {
      Hold hold = hold();
      if (hold != null && hold.count() == 1) {
        var unused =
            hold.alarm()
                .completeOnTimeout(true, nanos, TimeUnit.NANOSECONDS)
                .thenRunAsync(hold.lock()::close);
      }
    }
  }
}
