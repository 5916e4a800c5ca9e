// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/*
 * Implementation notes. A job's lock is not a HeldLock. A lease gives up its HeldLocks whenever it
 * cannot reach the store, and ShedLock cannot stop a job, so each outage would start a second run.
 * An announcement outlasts an outage, and ends only when the group goes on without its process. So
 * a lock counts as long as its process is announced.
 *
 * The keys of jobs lie among the keys of locks, which exports leave out: an import could make them
 * permanent. A lease announces nothing there.
 *
 * Each step may be repeated. A repetition also settles an earlier attempt whose outcome is unknown:
 * the repetition writes the key of the run, or finds that key changed, and the earlier transaction
 * has read that key.
 */

/**
 * The locks of scheduled jobs in the store. The clock of the log measures all durations.
 * Thread-safe.
 *
 * <pre>
 * kvorum.lock/shedlock/run/   name    -> process run   expires after lockAtMostFor
 * kvorum.lock/shedlock/rest/  name    -> nothing       expires after lockAtLeastFor
 * kvorum.shedlock/            process -> nothing       announced by the lease
 * </pre>
 *
 * A <em>detached</em> run names itself as its process. That entry expires with the run, so the lock
 * needs no lease.
 */
final class JobLocks {

  private static final String RUNS = LockKeys.NAME + "shedlock/run/";
  private static final Codec<Run> RUN = Codec.ofRecord(Run.class);
  private static final Duration SHORTEST = Duration.ofMillis(1);
  private static final byte[] NOTHING = {};

  private final ReplicatedKv kv;
  private final KvMap<String, Run> runs;
  private final KvMap<String, byte[]> rests;
  private final KvMap<UUID, byte[]> processes;

  record Run(UUID process, UUID id) {

    Run detached() {
      return new Run(id, id);
    }
  }

  JobLocks(ReplicatedKv kv) {
    this.kv = kv;
    this.runs = kv.unregisteredMap(RUNS, Codec.utf8(), RUN);
    this.rests = kv.unregisteredMap(LockKeys.NAME + "shedlock/rest/", Codec.utf8(), Codec.bytes());
    this.processes = kv.unregisteredMap("kvorum.shedlock/", Codec.uuid(), Codec.bytes());
  }

  void announce(Lease lease, UUID process) {
    lease.register(processes, process, NOTHING);
  }

  boolean isFree(Transaction tx, String name) {
    Run run = runs.in(tx).get(name);
    return rests.in(tx).get(name) == null
        && (run == null || processes.in(tx).get(run.process()) == null);
  }

  boolean isHeldBy(Transaction tx, String name, Run run) {
    Run stored = runs.in(tx).get(name);
    return stored != null && stored.id().equals(run.id());
  }

  /** Gives the lock to a run, and replaces its lockAtMostFor and lockAtLeastFor. */
  void write(Transaction tx, String name, Run run, Duration most, Duration least) {
    Duration life = most.compareTo(SHORTEST) < 0 ? SHORTEST : most;
    runs.in(tx).put(name, run, life);
    if (run.equals(run.detached())) {
      processes.in(tx).put(run.id(), NOTHING, life);
    }
    if (least.compareTo(SHORTEST) >= 0) {
      rests.in(tx).put(name, NOTHING, least);
    } else if (rests.in(tx).get(name) != null) {
      rests.in(tx).remove(name);
    }
  }

  /**
   * Makes the lock of a run last to its expiry, with or without its process.
   *
   * @param most the run's lockAtMostFor
   */
  void detach(Transaction tx, String name, Run run, Duration most) {
    if (run.equals(runs.in(tx).get(name))) {
      byte[] key = Codec.utf8().encode(RUNS + name);
      Duration life = most.plus(SHORTEST);
      tx.put(key, RUN.encode(run.detached()), tx.expireAt(key));
      processes.in(tx).put(run.id(), NOTHING, life);
    }
  }

  /**
   * False if the run has lost the lock. The lock may then have another holder, and is left
   * unchanged.
   */
  boolean release(Transaction tx, String name, Run run) {
    if (!isHeldBy(tx, name, run)) {
      return false;
    } else if (run.detached().equals(runs.in(tx).get(name))) {
      processes.in(tx).remove(run.id());
    }
    runs.in(tx).remove(name);
    return true;
  }

  /** Undoes an acquisition whose outcome is unknown, or makes sure that it never commits. */
  void undo(String name, Run run) {
    boolean _ =
        kv.transact(tx -> {
          if (release(tx, name, run)) {
            rests.in(tx).remove(name); // the job has not run
          } else if (isFree(tx, name)) {
            runs.in(tx).put(name, new Run(LockKeys.NO_OWNER, run.id()), SHORTEST);
          }
          return true;
        });
  }

  /** The names of the first {@code limit} running jobs. */
  List<String> running(int limit) {
    return kv.transact(tx ->
        runs.in(tx).entries(null, null, limit).stream()
            .filter(job -> processes.in(tx).containsKey(job.getValue().process()))
            .map(Map.Entry::getKey)
            .toList());
  }
}
