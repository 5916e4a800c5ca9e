// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.LockKeys;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. A job's lock is not a HeldLock. A lease gives those up whenever it cannot
 * reach the store, and ShedLock cannot stop a job, so each outage would start a second run. An
 * announcement outlasts an outage, and ends only when the group goes on without its process. So a
 * lock counts as long as its process is announced.
 *
 * The keys of jobs lie among those of locks, which exports leave out: an import could make them
 * permanent. A lease announces nothing there.
 */

/**
 * ShedLock's locks on a {@link Lease}. The log counts all times. Thread-safe.
 *
 * <pre>
 * kvorum.lock/shedlock/run/   name    -> process run   expires after lockAtMostFor
 * kvorum.lock/shedlock/rest/  name    -> nothing       expires after lockAtLeastFor
 * kvorum.shedlock/            process -> nothing       announced by the lease
 * </pre>
 */
final class LeaseLockProvider implements ExtensibleLockProvider, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LeaseLockProvider.class);
  private static final String PREFIX = LockKeys.NAME + "shedlock/";
  private static final Duration SHORTEST = Duration.ofMillis(1);
  private static final byte[] NOTHING = {};

  // Immutable after construction.
  private final ReplicatedKv kv;
  private final Lease lease;
  private final UUID process = UUID.randomUUID();
  private final KvMap<String, Run> runs;
  private final KvMap<String, byte[]> rests;
  private final KvMap<UUID, byte[]> processes;

  // Guarded by this.
  private final Map<String, Run> held = new HashMap<>();
  private boolean isClosed;

  private record Run(UUID process, UUID id) {}

  /** The provider closes the lease, which must be one of this store. */
  LeaseLockProvider(ReplicatedKv kv, Lease lease) {
    this.kv = kv;
    this.lease = lease;
    this.runs = kv.map(PREFIX + "run/", Codec.utf8(), Codec.ofRecord(Run.class));
    this.rests = kv.map(PREFIX + "rest/", Codec.utf8(), Codec.bytes());
    this.processes = kv.map("kvorum.shedlock/", Codec.uuid(), Codec.bytes());
  }

  @Override
  public Optional<SimpleLock> lock(LockConfiguration job) {
    return take(job, new Run(process, UUID.randomUUID()), tx -> isFree(tx, job.getName()));
  }

  private boolean isFree(Transaction tx, String name) {
    Run run = runs.in(tx).get(name);
    return rests.in(tx).get(name) == null
        && (run == null || processes.in(tx).get(run.process()) == null);
  }

  /*
   * Announces each time. After a pause the lease may not have done so again yet. And the entry
   * brings the log's time up to date, so that the transaction sees no lock whose time is over.
   */
  private Optional<SimpleLock> take(LockConfiguration job, Run run, Predicate<Transaction> may) {
    lease.announce(processes, process, NOTHING);
    boolean isTaken =
        kv.transact(
            tx -> {
              if (!may.test(tx)) {
                return false;
              }
              write(tx, job, run);
              return true;
            });
    return isTaken ? Optional.of(hold(job, run)) : Optional.empty();
  }

  private synchronized SimpleLock hold(LockConfiguration job, Run run) {
    if (hasEnded()) { // meanwhile, so the lock counts as free
      throw new IllegalStateException("the lock provider is closed");
    }
    held.put(job.getName(), run);
    return new Held(job, run);
  }

  private void write(Transaction tx, LockConfiguration job, Run run) {
    Duration most = job.getLockAtMostFor();
    runs.in(tx).put(job.getName(), run, most.compareTo(SHORTEST) < 0 ? SHORTEST : most);
    Duration least = Duration.between(ClockProvider.now(), job.getLockAtLeastUntil());
    if (least.compareTo(SHORTEST) >= 0) {
      rests.in(tx).put(job.getName(), NOTHING, least);
    } else if (rests.in(tx).get(job.getName()) != null) { // an extension replaces both times
      rests.in(tx).remove(job.getName());
    }
  }

  /** Jobs that still run keep the lease, and with it their locks, until the last one ends. */
  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    closeLeaseIfEnded();
  }

  private void forget(String name, Run run) {
    synchronized (this) {
      held.remove(name, run);
    }
    closeLeaseIfEnded();
  }

  private void closeLeaseIfEnded() {
    if (hasEnded()) {
      lease.close();
    }
  }

  private synchronized boolean hasEnded() {
    return isClosed && held.isEmpty();
  }

  /** A lock that was lost may have another holder by now, and then stays as it is. */
  private final class Held extends AbstractSimpleLock {
    private final Run run;

    Held(LockConfiguration job, Run run) {
      super(job);
      this.run = run;
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
      Optional<SimpleLock> lock =
          take(longer, run, tx -> run.equals(runs.in(tx).get(longer.getName())));
      if (lock.isEmpty()) {
        forget(longer.getName(), run); // ShedLock does not unlock after that
      }
      return lock;
    }

    @Override
    protected void doUnlock() {
      String name = lockConfiguration.getName();
      boolean wasInterrupted = Thread.interrupted(); // as a job is when its service stops
      try {
        if (!runs.remove(name, run)) {
          LOG.warn(
              "The job {} has lost its lock before its end, and may have run twice at once. It took"
                  + " longer than lockAtMostFor, or this process was silent for longer than {}",
              name,
              PropertyNames.full(KvorumLockAutoConfiguration.JOB_TIME_TO_LIVE));
        }
      } finally {
        forget(name, run);
        if (wasInterrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }
}
