// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.chaos.ChaosClients;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Holders of a lock, a leadership and the permits of a semaphore. No more holders believe in a lock
 * than it has permits, and without a fault no holder loses it. The only holder raises a count
 * without a transaction, and cannot after its release, even a forced one.
 */
final class Locks implements Workload {

  private static final int MAX_CLAIMS = 6;

  /** The judges of one lock. */
  private static final class Lock {
    final String name;
    final int permits;
    final BiConsumer<Long, Long> counts;
    final Map<HeldLock, Session> holders = new LinkedHashMap<>();
    long highestToken;

    Lock(String name, int permits) {
      this.name = name;
      this.permits = permits;
      counts = ChaosClients.guardedCounter(name);
    }
  }

  private final Load load;
  private final Lock election = new Lock("office", 1);
  private final List<Lock> locks = List.of(new Lock("one", 1), election, new Lock("pair", 2));
  private final Set<HeldLock> exposed = new HashSet<>();
  private int claims;
  private int forcedLocks;

  Locks(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("guarded/", "kvorum.", "kvorum/");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    if (claims >= MAX_CLAIMS) {
      return;
    }
    Lock lock = locks.get(load.random.nextInt(locks.size()));
    Duration wait = Duration.ofMillis(load.oneOf(0, 20, 1_000, 5_000));
    long hold = load.oneOf(0, 0, 30, 1_000, 6_000) * MILLI;
    claims++;
    try {
      if (load.random.nextInt(5) == 0) {
        writeDuringForcedRelease(session);
      } else if (lock.equals(election) && load.random.nextInt(3) == 0) {
        var _ = runAsLeader(session, wait);
      } else if (load.random.nextInt(3) > 0) {
        long began = load.kernel.nanos();
        HeldLock held = use(session, session.lease(), lock, wait, hold);
        held.close();
        if (load.random.nextInt(4) == 0) {
          writeLate(session, lock, held, began);
        }
      } else {
        useAndEndLease(session, lock, wait, hold);
      }
    } finally {
      claims--;
    }
  }

  /** Nothing may be left behind, by a holder or by one who has given up. */
  @Override
  public void judge(Session session) {
    writeDuringForcedRelease(session);
    if (!runAsLeader(session, Duration.ofSeconds(30))) {
      throw new UnavailableException("the task of a leader has not run", null);
    }
    try (Lease lease = Lease.open(session.kv(), Duration.ofSeconds(10))) {
      for (Lock lock : locks) {
        for (int i = 0; i < lock.permits; i++) {
          var _ = use(session, lease, lock, Duration.ofSeconds(30), 0);
        }
      }
    }
  }

  /* True if the task has run twice within the time. */
  private boolean runAsLeader(Session session, Duration wait) {
    AtomicInteger runs = new AtomicInteger();
    CompletableFuture<Boolean> repeated = new CompletableFuture<>();
    Lease lease = session.lease();
    Lease.LeaderTask task =
        held -> {
          note(session, lease, election, held);
          if (held.isHeld() && !session.hasCrashed()) {
            checkOthers(election, held);
          }
          if (runs.incrementAndGet() == 2) {
            repeated.complete(true);
          }
        };
    try (var _ = lease.runAsLeader(election.name, session.name(), Duration.ofMillis(50), task)) {
      return repeated.completeOnTimeout(false, wait.toMillis(), TimeUnit.MILLISECONDS).join();
    }
  }

  private void useAndEndLease(Session session, Lock lock, Duration wait, long holdNanos) {
    HeldLock held;
    try (Lease lease = session.openLease()) {
      held = use(session, lease, lock, wait, holdNanos);
    }
    CompletableFuture<Boolean> told = new CompletableFuture<>();
    held.onLost(() -> told.complete(!held.isHeld()));
    load.check(
        told.completeOnTimeout(false, 1, TimeUnit.MINUTES).join(),
        () -> lock.name + " is not told as lost after its lease");
  }

  private HeldLock use(Session session, Lease lease, Lock lock, Duration wait, long holdNanos) {
    long began = load.kernel.nanos();
    HeldLock held = take(session, lease, lock, wait);
    try {
      note(session, lease, lock, held);
      checkBelief(session, lock, held, began);
      long end = load.kernel.nanos() + holdNanos;
      while (load.kernel.nanos() < end && session.goesOn()) {
        load.kernel.sleep(load.random.nextLong(Math.min(holdNanos, 400 * MILLI)));
        checkBelief(session, lock, held, began);
      }
      if (lock.equals(election)) {
        Optional<String> leader = session.guarded("leader", () -> lease.leader(lock.name));
        checkExclusion(
            leader.equals(Optional.of(session.name())) || !held.isHeld(),
            List.of(held),
            () -> session.name() + " leads, but the election names " + leader);
      }
      if (lock.equals(election) && load.random.nextInt(3) == 0) {
        checkRefusal(session, held);
      }
      if (lock.permits == 1) {
        raise(session, lock, held);
      }
      return held;
    } catch (KvException e) {
      held.close();
      throw e;
    }
  }

  private void note(Session session, Lease lease, Lock lock, HeldLock held) {
    lock.highestToken = Math.max(lock.highestToken, held.token());
    lock.holders.put(held, session);
    if (load.isExposedToSteps(lease)) {
      exposed.add(held);
    }
  }

  /* A rival is told who leads. Under faults the lookup of the name may fail. */
  private void checkRefusal(Session session, HeldLock held) {
    long began = load.kernel.nanos();
    List<String> told;
    try (Lease rival = session.openLease()) {
      told = session.guarded("lead", () -> holdersTold(rival));
    }
    load.check(
        told.equals(List.of(session.name())) || !held.isHeld() || !session.isQuietSince(began),
        () -> session.name() + " leads, but a rival is told of " + told);
  }

  private List<String> holdersTold(Lease rival) {
    try (var _ = rival.lead(election.name, "rival", Duration.ZERO)) {
      return List.of("rival");
    } catch (LockBusyException e) {
      return e.holders();
    }
  }

  private HeldLock take(Session session, Lease lease, Lock lock, Duration wait) {
    if (lock.permits > 1) {
      return session.guarded("permit", () -> lease.permit(lock.name, lock.permits, wait));
    } else if (lock.equals(election)) {
      return session.guarded("lead", () -> lease.lead(lock.name, session.name(), wait));
    } else if (load.random.nextBoolean()) {
      return session.guarded("lock", () -> lease.lock(lock.name, wait));
    }
    return session.guarded(
        "lockAsync",
        () -> {
          CompletableFuture<HeldLock> claim = lease.lockAsync(lock.name, wait);
          if (load.isRunning() && load.random.nextInt(4) == 0) {
            load.kernel.sleep(load.oneOf(0, 2, 10, 300) * MILLI);
            if (claim.cancel(true)) {
              throw new UnavailableException("the claim was given up", null);
            }
          }
          return Session.join(claim);
        });
  }

  private void checkBelief(Session session, Lock lock, HeldLock held, long began) {
    long highest = lock.highestToken;
    if (!held.isHeld()) {
      lock.holders.remove(held);
      load.check(!session.isQuietSince(began), () -> "without a fault, " + lock.name + " was lost");
    } else if (!session.hasCrashed()) {
      checkExclusion(
          lock.permits > 1 || highest == held.token(),
          List.of(held),
          () -> "the lock " + lock.name + " is held with " + held.token() + " and " + highest);
      checkOthers(lock, held);
    }
  }

  /* Each holder is asked in its own process, by its own clock. Belief never returns. */
  private void checkOthers(Lock lock, HeldLock newest) {
    Map<HeldLock, Session> together = new LinkedHashMap<>(lock.holders);
    if (together.size() <= lock.permits) {
      return;
    }
    List<HeldLock> believers = new ArrayList<>();
    together.forEach((held, holder) ->
        holder
            .process()
            .execute(() -> {
              if (!held.isHeld() || holder.hasCrashed()) {
                lock.holders.remove(held);
              } else {
                believers.add(held);
                checkExclusion(
                    believers.size() <= lock.permits,
                    believers,
                    () -> lock.name + " has too many holders, one with " + newest.token());
              }
            }));
  }

  private void checkExclusion(boolean holds, List<HeldLock> believers, Supplier<String> violation) {
    load.check(
        holds || (load.mayExpireEarly() && believers.stream().anyMatch(exposed::contains)),
        violation);
  }

  private void raise(Session session, Lock lock, HeldLock held) {
    long count = session.call("get", kv -> counts(kv).getOrDefault(lock.name, 0L)) + 1;
    if (load.random.nextBoolean()) {
      session.call("guardedBy", kv -> counts(kv.guardedBy(held)).put(lock.name, count));
    } else {
      Update update = Update.max(Latin.bytes("guarded/" + lock.name), count);
      session.call("guardedBy", kv -> kv.guardedBy(held).update(update));
    }
    if (load.isDataKept()) {
      lock.counts.accept(held.token(), count);
    }
  }

  /* After a fault the release may still be on its way. */
  private void writeLate(Session session, Lock lock, HeldLock released, long began) {
    boolean isRefused =
        session.call(
            "guardedBy",
            kv -> {
              try {
                counts(kv.guardedBy(released)).put("late", 0L);
                return false;
              } catch (LockLostException e) {
                return true;
              }
            });
    load.check(
        isRefused || !session.isQuietSince(began), () -> lock.name + " guards after its release");
  }

  /* The holder still believes in its lock, so only the store can refuse the writes. */
  private void writeDuringForcedRelease(Session session) {
    String name = "forced-" + ++forcedLocks;
    try (HeldLock held = session.guarded("lock", () -> session.lease().lock(name, Duration.ZERO))) {
      byte[] seat = new LockKeys.SeatKey(name, 0).encode();
      long delay = load.random.nextLong(20 * MILLI);
      CompletableFuture<Commit> release =
          session
              .process()
              .spawn(
                  "load",
                  () -> {
                    load.kernel.sleep(delay);
                    return session.call("delete", kv -> kv.delete(seat));
                  });
      List<Commit> writes = new ArrayList<>();
      try {
        boolean isLast = false;
        while (!isLast) {
          isLast = release.isDone();
          isLast |= !session.call("guardedBy", kv -> writeGuarded(kv, held, writes));
        }
      } finally {
        long releasedTs = Session.join(release).timestamp();
        load.check(
            writes.stream().allMatch(write -> write.timestamp() < releasedTs),
            () -> name + " guards " + writes + " after its forced release at " + releasedTs);
      }
      writeBesideSuccessor(session, held);
    }
  }

  private void writeBesideSuccessor(Session session, HeldLock former) {
    try (Lease rival = session.openLease();
        HeldLock _ = session.guarded("lock", () -> rival.lock(former.name(), Duration.ZERO))) {
      boolean isWritten =
          session.call("guardedBy", kv -> writeGuarded(kv, former, new ArrayList<>()));
      load.check(!isWritten, () -> former.name() + " guards a write while its successor holds it");
    }
  }

  /* False if the write is refused. */
  private static boolean writeGuarded(ReplicatedKv kv, HeldLock held, List<Commit> writes) {
    try {
      return writes.add(counts(kv.guardedBy(held)).put(held.name(), 0L));
    } catch (LockLostException e) {
      return false;
    }
  }

  private static KvMap<String, Long> counts(ReplicatedKv kv) {
    return kv.map("guarded/", Codec.utf8(), Codec.int64());
  }
}
