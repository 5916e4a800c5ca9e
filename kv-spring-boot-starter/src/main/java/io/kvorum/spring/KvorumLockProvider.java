// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.lock.Lease;
import io.kvorum.spring.JobLocks.Run;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * ShedLock's locks in a store. A lock ends with its job or after {@code lockAtMostFor}, but never
 * before {@code lockAtLeastFor}. The clock of the log measures these durations. A lock can be
 * extended, and survives the loss of a leader. A job that hangs, or that shutdown does not wait
 * for, keeps its lock until {@code lockAtMostFor}. The provider passes ShedLock's test suite.
 * Thread-safe.
 *
 * <p>A call that the store fails throws {@link LockException}, with the cause. An unlock that does
 * not reach the store returns, and is repeated in the background. Without a majority, {@code lock}
 * and {@code extend} can block for two request timeouts, because they must resolve the unknown
 * outcome.
 *
 * <p>To wrap the starter's provider, for example in {@code KeepAliveLockProvider}, give your {@code
 * LockProvider} bean an {@code ExtensibleLockProvider} parameter. The starter injects and closes
 * its provider, and yours remains the only {@code LockProvider} bean.
 */
public final class KvorumLockProvider implements ExtensibleLockProvider, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(KvorumLockProvider.class);

  private static final Duration LEASE = Duration.ofMinutes(1);

  private final ReplicatedKv kv;
  private final boolean endsWithProcess;
  private final Lease lease;
  private final UUID process = UUID.randomUUID();
  private final JobLocks locks;
  private final Holds<Job> holds;

  /**
   * Creates a provider of locks in this store. Close the provider before the store.
   *
   * @since 0.11
   */
  public KvorumLockProvider(ReplicatedKv kv) {
    this(kv, LEASE, false);
  }

  /**
   * Creates a provider whose locks also end when their process has been silent for a time.
   *
   * @param timeToLive how long a dead process keeps its locks, see {@link Lease#open}. A job is not
   *     notified when its lock is lost, so choose more than the longest pause of a process
   */
  public KvorumLockProvider(ReplicatedKv kv, Duration timeToLive) {
    this(kv, timeToLive, true);
  }

  private KvorumLockProvider(ReplicatedKv kv, Duration timeToLive, boolean endsWithProcess) {
    this.endsWithProcess = endsWithProcess;
    this.lease = Lease.open(kv, timeToLive);
    this.kv = kv;
    this.locks = new JobLocks(kv);
    this.holds = new Holds<>(kv, lease);
  }

  /**
   * Takes the lock of a job if it is free. If this call throws, the lock is not taken, or is
   * released as soon as the store responds.
   *
   * @throws IllegalStateException if the provider is closed
   */
  @Override
  public Optional<SimpleLock> lock(LockConfiguration times) {
    StackReserve.check();
    return inShedLocksTerms(() -> tryLock(times));
  }

  private static Optional<SimpleLock> inShedLocksTerms(Supplier<Optional<SimpleLock>> call) {
    try {
      return call.get();
    } catch (KvException e) {
      throw new LockException(String.valueOf(e.getMessage()), e);
    }
  }

  private Optional<SimpleLock> tryLock(LockConfiguration times) {
    String name = times.getName();
    holds.refuseIfClosed();
    // After a pause the lease may not have announced the process again yet. The log entry also
    // brings the log's time up to date, so that a transaction sees no expired lock.
    locks.announce(lease, process);
    Job earlier = holds.claim(name);
    if (earlier != null && !kv.transact(tx -> locks.isHeldBy(tx, name, earlier.run))) {
      earlier.hold.leave();
    }
    Holds<Job>.Hold hold = holds.tryEnter(name);
    return hold == null ? Optional.empty() : new Job(name, hold).take(times);
  }

  /**
   * Refuses further jobs. Running jobs keep their locks until they end or {@code lockAtMostFor} is
   * over, even if the store closes or the process ends first.
   */
  @Override
  public void close() {
    StackReserve.check();
    holds.close();
    List<Job> running = holds.claims();
    if (!running.isEmpty()) {
      holds.persist(
          "Extending the locks of running jobs past the shutdown",
          () -> detach(running),
          () -> !holds.claims().isEmpty(),
          lease::close);
    }
  }

  private void detach(List<Job> running) {
    boolean _ =
        kv.transact(tx -> {
          running.forEach(job -> locks.detach(tx, job.name, job.run, job.longest));
          return true;
        });
  }

  /** One run of a job. ShedLock calls it from one thread at a time. */
  private final class Job {
    private final String name;
    private final Holds<Job>.Hold hold;
    private final Run run = new Run(process, UUID.randomUUID());

    /** The longest lockAtMostFor that the store may have received. */
    private volatile Duration longest = Duration.ZERO;

    /** Whether a write has ended with an unknown outcome. */
    private volatile boolean isInDoubt;

    Job(String name, Holds<Job>.Hold hold) {
      this.name = name;
      this.hold = hold;
    }

    Optional<SimpleLock> take(LockConfiguration times) {
      boolean isTaken = false;
      try {
        isTaken = write(times, tx -> locks.isFree(tx, name) || locks.isHeldBy(tx, name, run));
        if (!isTaken) {
          hold.leave();
          return Optional.empty();
        }
        hold.grant(this);
        return Optional.of(new Held(times));
      } catch (RuntimeException | Error e) {
        if (isTaken || isInDoubt) {
          hold.takeBack(() -> locks.undo(name, run));
        } else {
          hold.leave();
        }
        throw e;
      }
    }

    /* Other instances may have skipped the job for an acquisition in doubt, so it is retried. */
    private boolean write(LockConfiguration times, Predicate<Transaction> may) {
      Duration most = times.getLockAtMostFor();
      longest = most.compareTo(longest) > 0 ? most : longest;
      Function<Transaction, Boolean> body =
          tx -> {
            if (!may.test(tx)) {
              return false;
            }
            Duration least = Duration.between(ClockProvider.now(), times.getLockAtLeastUntil());
            locks.write(
                tx, name, endsWithProcess && !holds.isClosed() ? run : run.detached(), most, least);
            return true;
          };
      try {
        return kv.transact(body);
      } catch (OutcomeUnknownException e) {
        isInDoubt = true;
        return kv.transact(body);
      } finally { // by then the store has dropped the lock
        hold.alarm(TimeUnit.NANOSECONDS.convert(longest), hold::leave);
      }
    }

    private void release() {
      boolean wasInDoubt = isInDoubt;
      isInDoubt = true;
      if (!kv.transact(tx -> locks.release(tx, name, run)) && !wasInDoubt) {
        LOG.warn(
            "The scheduled job {} lost its lock while running, so another instance may"
                + " have run the job too. Either the job took longer than lockAtMostFor, or this"
                + " instance was paused or disconnected for longer than"
                + " kvorum.shedlock.time-to-live",
            name);
      }
    }

    private final class Held extends AbstractSimpleLock {

      Held(LockConfiguration times) {
        super(times);
      }

      @Override
      protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
        StackReserve.check();
        return inShedLocksTerms(() -> tryExtend(longer));
      }

      private Optional<SimpleLock> tryExtend(LockConfiguration longer) {
        hold.alarm(Long.MAX_VALUE, hold::leave); // the write sets a new alarm
        if (hold.isCurrent() && write(longer, tx -> locks.isHeldBy(tx, name, run))) {
          return Optional.of(new Held(longer));
        }
        hold.leave(); // ShedLock does not unlock after that
        return Optional.empty();
      }

      @Override
      protected void doUnlock() {
        StackReserve.checkStep();
        isInDoubt = false;
        hold.release(Job.this::release);
      }
    }
  }
}
