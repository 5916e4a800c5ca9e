// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.refused;
import static io.kvorum.testkit.contract.Expect.that;
import static io.kvorum.testkit.contract.Expect.until;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The promises about locks, and about all else that lives as long as a lease. */
final class LockPromises {

  private static final Duration LIFE = Duration.ofSeconds(20);

  /* A busy machine can stall the renewal of a shorter lease. The simulation sets the shortest. */
  private static final Duration SHORT_LIFE =
      Duration.ofSeconds(Long.getLong("kvorum.contract.leaseSeconds", 3));

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final int WAITERS = 6;

  private LockPromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise("a lock has one holder, and tokens rise", LockPromises::oneHolder),
        new KvPromise("a lock goes to who has waited longest", LockPromises::fair),
        new KvPromise("a write under a lost lock is refused", LockPromises::guarded),
        new KvPromise("who gives up leaves nothing behind", LockPromises::givenUp),
        new KvPromise("a semaphore has as many holders as permits", LockPromises::permits),
        new KvPromise("an election has a leader that all know", LockPromises::election),
        new KvPromise("what is announced is there while its lease is", LockPromises::registry),
        new KvPromise("a lock that is not renewed is told as lost, then free", LockPromises::lost),
        new KvPromise("a lock is told as lost when its lease is closed", LockPromises::closedLease),
        new KvPromise("a closed lease ends the calls that wait", LockPromises::closedWaits),
        new KvPromise("a closed lease ends the calls that begin", LockPromises::closedFirstLooks),
        new KvPromise("bad arguments of a lock are refused", LockPromises::invalid));
  }

  private static void oneHolder(List<ReplicatedKv> replicas, String prefix) {
    long token = 0;
    for (ReplicatedKv kv : replicas) {
      try (Lease lease = Lease.open(kv, LIFE);
          Lease other = Lease.open(replicas.get(0), LIFE)) {
        HeldLock lock = lease.lock(prefix, WAIT);
        that(lock.isHeld(), "held");
        that(lock.token() > token, "the token rises");
        token = lock.token();
        equal(null, other.tryLock(prefix), "a second holder");
        refused(
            UnavailableException.class,
            "no wait",
            () -> other.lock(prefix, Duration.ofMillis(1)).close());
        lock.close();
        that(!lock.isHeld(), "closed");
        HeldLock next = other.tryLock(prefix);
        that(next != null && next.token() > token, "free again, and the token rises");
        token = next == null ? 0 : next.token();
        lock.close();
        that(next != null && next.isHeld(), "the second close does nothing");
      }
    }
    equal(List.of(), leftOver(replicas.get(0), prefix), "no key is left");
  }

  /** The seats and tickets of a lock. */
  private static List<String> leftOver(ReplicatedKv kv, String name) {
    return kv.scan(KeyRange.prefix(bytes("kvorum.lock/")), 10_000).stream()
        .filter(entry -> LockKeys.claimOfOrigin(entry.key()) == null)
        .map(entry -> String.valueOf(Expect.text(entry.key())))
        .filter(key -> key.contains(name))
        .toList();
  }

  private static void fair(List<ReplicatedKv> replicas, String prefix) {
    List<Lease> leases = replicas.stream().map(kv -> Lease.open(kv, LIFE)).toList();
    HeldLock first = leases.get(0).lock(prefix, WAIT);
    List<Integer> order = new ArrayList<>();
    List<Long> tokens = new ArrayList<>();
    List<CompletableFuture<Void>> done = new ArrayList<>();
    for (int i = 0; i < WAITERS; i++) {
      int number = i;
      CompletableFuture<HeldLock> waiting = leases.get(i % leases.size()).lockAsync(prefix, WAIT);
      done.add(
          waiting.thenAccept(lock -> {
            synchronized (order) {
              order.add(number);
              tokens.add(lock.token());
            }
            lock.close();
          }));
      until("waiter " + i, () -> leftOver(replicas.get(0), prefix).size() == 2 + number);
    }
    first.close();
    done.forEach(Blocking::join);
    equal(List.of(0, 1, 2, 3, 4, 5), order, "in the order in which they came");
    equal(tokens.stream().sorted().toList(), tokens, "the tokens rise");
    leases.forEach(Lease::close);
  }

  private static void guarded(List<ReplicatedKv> replicas, String prefix) {
    for (ReplicatedKv kv : replicas) {
      KvMap<String, String> map = kv.map(prefix, Codec.utf8(), Codec.utf8());
      try (Lease lease = Lease.open(kv, LIFE)) {
        HeldLock lock = lease.lock(prefix, WAIT);
        ReplicatedKv guarded = kv.guardedBy(lock);
        Commit put = guarded.put(bytes(prefix + "a"), bytes("1"));
        equal("1", map.get("a"), "written under the lock, at " + put);
        equal("1", map.guardedBy(lock).putIfAbsent("a", "2"), "a map under the lock");
        var _ = Blocking.join(map.guardedBy(lock).putAsync("a", "3"));
        lock.close();
        refused(LockLostException.class, "put", () -> guarded.put(bytes(prefix), bytes("4")));
        refused(LockLostException.class, "delete", () -> guarded.delete(bytes(prefix + "a")));
        refused(
            LockLostException.class,
            "async",
            () -> Blocking.join(guarded.putAsync(bytes(prefix + "a"), bytes("4"))));
        refused(LockLostException.class, "map", () -> map.guardedBy(lock).put("a", "4"));
        refused(
            LockLostException.class,
            "transact",
            () ->
                guarded.transact(tx -> {
                  tx.delete(bytes(prefix + "a"));
                  return "";
                }));
        refused(
            UnsupportedOperationException.class,
            "a prefix",
            () -> guarded.deletePrefix(bytes(prefix)));
        equal("3", map.get("a"), "as the holder left it");
        var _ = map.clear();
      }
    }
  }

  private static void givenUp(List<ReplicatedKv> replicas, String prefix) {
    try (Lease lease = Lease.open(replicas.get(0), LIFE);
        Lease other = Lease.open(replicas.get(replicas.size() - 1), LIFE)) {
      HeldLock lock = lease.lock(prefix, WAIT);
      CompletableFuture<HeldLock> cancelled = other.lockAsync(prefix, WAIT);
      until("the queue", () -> leftOver(replicas.get(0), prefix).size() == 2);
      that(cancelled.cancel(true), "cancelled");
      Thread.currentThread().interrupt();
      refused(UnavailableException.class, "interrupted", () -> other.lock(prefix, WAIT).close());
      that(Thread.interrupted(), "still interrupted");
      until("an empty queue", () -> leftOver(replicas.get(0), prefix).size() == 1);
      lock.close();
      until("nobody before it", () -> lease.tryLock(prefix) != null);
    }
  }

  private static void permits(List<ReplicatedKv> replicas, String prefix) {
    try (Lease lease = Lease.open(replicas.get(0), LIFE);
        Lease other = Lease.open(replicas.get(replicas.size() - 1), LIFE)) {
      HeldLock one = lease.permit(prefix, 2, WAIT);
      HeldLock two = other.permit(prefix, 2, WAIT);
      refused(
          UnavailableException.class,
          "a third one",
          () -> lease.permit(prefix, 2, Duration.ZERO).close());
      one.close();
      HeldLock three = lease.permit(prefix, 2, WAIT);
      that(two.isHeld() && three.isHeld(), "two at a time");
    }
  }

  private static void election(List<ReplicatedKv> replicas, String prefix) {
    List<Lease> leases = replicas.stream().map(kv -> Lease.open(kv, LIFE)).toList();
    equal(Optional.empty(), leases.get(0).leader(prefix), "no leader yet");
    HeldLock leadership = leases.get(0).lead(prefix, "ann", WAIT);
    leases.forEach(lease -> equal(Optional.of("ann"), lease.leader(prefix), "the leader"));
    leadership.close();
    leases.forEach(lease -> equal(Optional.empty(), lease.leader(prefix), "it has stepped down"));
    leases.forEach(Lease::close);
  }

  private static void registry(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    KvMap<String, String> services = kv.map(prefix, Codec.utf8(), Codec.utf8());
    try (Lease lease = Lease.open(replicas.get(replicas.size() - 1), SHORT_LIFE)) {
      lease.register(services, "a", "host-a");
      lease.register(services, "b", "host-b");
      equal("host-a", services.get("a"), "announced");
      Commit gone = services.remove("a");
      Commit taken = services.put("b", "host-c");
      until("it is announced again", () -> services.get("a") != null);
      that(taken.timestamp() > gone.timestamp(), "commits rise");
      equal("host-c", services.get("b"), "that of another process stays");
    }
    equal(null, services.get("a"), "gone with its lease");
    equal("host-c", services.get("b"), "that of another process stays");
  }

  /** The test deletes the lock's key, which has the same effect as an expiry. */
  private static void lost(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    try (Lease lease = Lease.open(kv, SHORT_LIFE)) {
      HeldLock lock = lease.lock(prefix, WAIT);
      CompletableFuture<Boolean> told = new CompletableFuture<>();
      lock.onLost(() -> told.complete(lock.isHeld()));
      for (var entry : kv.scan(KeyRange.prefix(bytes("kvorum.lock/seat/" + prefix)), 10)) {
        var _ = kv.delete(entry.key());
      }
      equal(false, Blocking.join(told.orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS)), "still held");
      CompletableFuture<Boolean> toldLater = new CompletableFuture<>();
      lock.onLost(() -> toldLater.complete(true));
      equal(true, Blocking.join(toldLater), "told though it was lost before");
      that(lease.tryLock(prefix) != null, "free");
    }
  }

  /** The next holder asks whether the previous holder still holds the lock. */
  private static void closedLease(List<ReplicatedKv> replicas, String prefix) {
    try (Lease lease = Lease.open(replicas.get(0), LIFE);
        Lease other = Lease.open(replicas.get(replicas.size() - 1), LIFE)) {
      HeldLock lock = lease.lock(prefix, WAIT);
      CompletableFuture<Boolean> told = new CompletableFuture<>();
      lock.onLost(() -> told.complete(lock.isHeld()));
      CompletableFuture<Boolean> heldTwice =
          other.lockAsync(prefix, WAIT).thenApply(next -> lock.isHeld());
      until("the queue", () -> leftOver(replicas.get(0), prefix).size() == 2);
      lease.close();
      equal(false, Blocking.join(heldTwice), "still held when the next one has it");
      equal(false, Blocking.join(told.orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS)), "told");
    }
  }

  private static void closedWaits(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    try (Lease other = Lease.open(kv, LIFE);
        HeldLock lock = other.lock(prefix, WAIT)) {
      Lease lease = Lease.open(replicas.get(replicas.size() - 1), LIFE);
      CompletableFuture<HeldLock> waiting =
          CompletableFuture.supplyAsync(() -> lease.lock(prefix, WAIT));
      until("the queue", () -> leftOver(kv, prefix).size() == 2);
      lease.close();
      refused(
          UnavailableException.class,
          "a call that waits",
          () -> Blocking.join(waiting.orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS)));
      that(lock.isHeld(), "the lock of another lease stays");
      equal(1, leftOver(kv, prefix).size(), "the queue is empty");
    }
  }

  /** The lease is closed before the store has answered for the first time. */
  private static void closedFirstLooks(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(replicas.size() - 1);
    try (Lease other = Lease.open(kv, LIFE);
        HeldLock lock = other.lock(prefix + "taken", WAIT)) {
      Lease lease = Lease.open(kv, Lease.LONGEST);
      CompletableFuture<HeldLock> taken = lease.lockAsync(prefix + "taken", WAIT);
      CompletableFuture<HeldLock> free = lease.lockAsync(prefix + "free", WAIT);
      lease.close();
      refused(
          UnavailableException.class,
          "a lock of another lease",
          () -> Blocking.join(taken.orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS)));
      that(lock.isHeld(), "the lock of another lease stays");
      until("a lock that nobody else has", free::isDone);
      until("it is free again", () -> other.tryLock(prefix + "free") != null);
    }
  }

  private static void invalid(List<ReplicatedKv> replicas, String prefix) {
    ReplicatedKv kv = replicas.get(0);
    for (Duration wrong : List.of(Duration.ofMillis(999), Duration.ofHours(2))) {
      refused(InvalidArgumentException.class, "a life of " + wrong, () -> Lease.open(kv, wrong));
    }
    try (Lease lease = Lease.open(kv, LIFE)) {
      refused(
          InvalidArgumentException.class,
          "a wait below 0",
          () -> lease.lock(prefix, Duration.ofMillis(-1)));
      refused(InvalidArgumentException.class, "no permits", () -> lease.permit(prefix, 0, WAIT));
    }
    equal(List.of(), leftOver(kv, prefix), "nothing was written");
  }
}
