// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.chaos.ChaosClients;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Holders of a lock that raise a count without a transaction. No holder believes in its lock after
 * a later holder has got it, and without a fault no holder loses its lock.
 */
final class Locks implements Workload {

  private static final int MAX_LEASES = 4;

  /** The judges of one lock. */
  private static final class Lock {
    final String name;
    final BiConsumer<Long, Long> counts;
    long highestToken;

    Lock(String name) {
      this.name = name;
      counts = ChaosClients.guardedCounter(name);
    }
  }

  private final Load load;
  private final List<Lock> locks = List.of(new Lock("one"), new Lock("two"));
  private int leases;

  Locks(Load load) {
    this.load = load;
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    if (leases < MAX_LEASES) {
      Lock lock = locks.get(load.random.nextInt(locks.size()));
      use(session, lock, Duration.ofSeconds(load.oneOf(0, 1, 5)), load.oneOf(0, 0, 1, 6) * SECOND);
    }
  }

  @Override
  public void judge(Session session) {
    locks.forEach(lock -> use(session, lock, Duration.ofSeconds(30), 0));
  }

  private void use(Session session, Lock lock, Duration wait, long holdNanos) {
    leases++;
    long began = load.kernel.nanos();
    try (Lease lease = Lease.open(session.kv(), Duration.ofSeconds(load.oneOf(1, 3, 10)))) {
      HeldLock held =
          load.random.nextBoolean()
              ? session.guarded("lock", () -> lease.lock(lock.name, wait))
              : session.guarded("lockAsync", () -> Session.join(lease.lockAsync(lock.name, wait)));
      lock.highestToken = Math.max(lock.highestToken, held.token());
      long end = load.kernel.nanos() + holdNanos;
      while (load.kernel.nanos() < end && session.goesOn()) {
        load.kernel.sleep(load.random.nextLong(400 * MILLI));
        checkBelief(session, lock, held, began);
      }
      raise(session, lock, held);
      if (load.random.nextBoolean()) {
        held.close(); // otherwise the end of the lease releases it
      }
    } finally {
      leases--;
    }
  }

  private void checkBelief(Session session, Lock lock, HeldLock held, long began) {
    long highest = lock.highestToken;
    if (held.isHeld()) {
      load.check(
          highest == held.token() || session.hasCrashed(),
          () -> "the lock " + lock.name + " is held with " + held.token() + " and " + highest);
    } else {
      load.check(!session.isQuietSince(began), () -> "without a fault, " + lock.name + " was lost");
    }
  }

  private void raise(Session session, Lock lock, HeldLock held) {
    long count = session.call("get", kv -> counts(kv).getOrDefault(lock.name, 0L)) + 1;
    Commit unused =
        session.call("guardedBy", kv -> counts(kv.guardedBy(held)).put(lock.name, count));
    if (load.isDataKept()) {
      lock.counts.accept(held.token(), count);
    }
  }

  private static KvMap<String, Long> counts(ReplicatedKv kv) {
    return kv.map("guarded/", Codec.utf8(), Codec.int64());
  }
}
