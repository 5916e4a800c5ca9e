// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import io.kvorum.api.Change;
import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Many processes that take a few locks in turn, each with a replica and a lease of its own. Who
 * holds a lock writes its token under it. The log is the judge: a watch shows in which order these
 * writes have committed.
 */
final class LockHandovers {

  /** What is wrong on purpose. */
  enum Flaw {
    NONE,
    /** A write looks whether the lock is held, and then writes without a condition. */
    CHECKED_BEFORE_THE_LOG,
    /** A lease believes that it lasts longer than the store has been told. */
    ENDS_LATE
  }

  /**
   * What was found.
   *
   * @param lateWrites committed after a write of a later holder
   * @param heldTwice where a holder believed to have the lock when the next one got it
   * @param refused how many writes were refused because the lock was lost
   */
  record Verdict(List<String> lateWrites, List<String> heldTwice, int refused) {}

  private static final Duration LIFE = Duration.ofSeconds(1);
  private static final Duration WAIT = Duration.ofMinutes(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);
  private static final int HOLDERS_PER_LOCK = 3;
  private static final String PREFIX = "guarded/";

  private final LocalCluster cluster;
  private final int locks;
  private final Flaw flaw;
  private final AtomicInteger handovers = new AtomicInteger();
  private final AtomicInteger refused = new AtomicInteger();
  private final List<String> heldTwice = new ArrayList<>();
  private final Judge judge = new Judge();
  private volatile boolean isHeldTwice;
  private final Map<String, HeldLock> holders = new ConcurrentHashMap<>();

  /** The highest token that was written under each lock. */
  private final Map<String, Long> written = new ConcurrentHashMap<>();

  LockHandovers(LocalCluster cluster, int locks, Flaw flaw) {
    this.cluster = cluster;
    this.locks = locks;
    this.flaw = flaw;
  }

  /**
   * @param byTransactions how many of the processes take locks as release 0.2 does
   */
  Verdict run(int wanted, int byTransactions) {
    ReplicatedKv kv = cluster.awaitKv();
    kv.watch(KeyRange.prefix(PREFIX.getBytes(StandardCharsets.UTF_8)), kv.readTimestamp())
        .subscribe(judge);
    List<KvNode> replicas = cluster.running();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<CompletableFuture<Void>> processes = new ArrayList<>();
      for (int i = 0; i < locks * HOLDERS_PER_LOCK; i++) {
        ReplicatedKv own = replicas.get(i % replicas.size()).kv();
        Random random = new Random(i);
        boolean hasLog = i >= byTransactions;
        processes.add(
            CompletableFuture.runAsync(() -> process(own, hasLog, random, wanted), threads));
      }
      processes.forEach(CompletableFuture::join);
    } finally {
      threads.shutdownNow();
    }
    var _ = map(kv).put("end", 0L);
    judge.end.orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS).join();
    return new Verdict(judge.late, heldTwice, refused.get());
  }

  private static KvMap<String, Long> map(ReplicatedKv kv) {
    return kv.map(PREFIX, Codec.utf8(), Codec.int64());
  }

  /** A flaw needs to be found once. */
  private boolean isOver(int wanted) {
    return handovers.get() >= wanted || (flaw != Flaw.NONE && (judge.isLate || isHeldTwice));
  }

  private void process(ReplicatedKv kv, boolean hasLog, Random random, int wanted) {
    while (!isOver(wanted)) {
      Pauses pauses = new Pauses(kv, flaw == Flaw.ENDS_LATE ? 4 : 1);
      try (Lease lease = Lease.open(pauses.kv(hasLog), LIFE)) {
        boolean lives = true;
        while (lives && !isOver(wanted)) {
          lives = hold(kv, lease, pauses, random);
        }
        pauses.goOn();
      }
    }
  }

  /** Takes a lock once; false if the process has died with it. */
  private boolean hold(ReplicatedKv kv, Lease lease, Pauses pauses, Random random) {
    String name = "l" + random.nextInt(locks);
    HeldLock lock;
    try {
      lock = lease.lock(name, WAIT);
    } catch (TryLaterException e) {
      return true;
    }
    var _ = handovers.incrementAndGet();
    HeldLock before = holders.put(name, lock);
    if (before != null && before.token() < lock.token() && before.isHeld()) {
      isHeldTwice = true;
      synchronized (heldTwice) {
        heldTwice.add(name + ": " + before.token() + " and " + lock.token());
      }
    }
    int fate = random.nextInt(100);
    Runnable meanwhile =
        () -> {
          if (fate < 8) {
            awaitNext(name, lock.token());
          } else if (fate < 16) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(20)));
          }
        };
    if (fate < 4) {
      pauses.pause();
    } else if (fate < 8) {
      pauses.cut();
    }
    write(kv, lock, meanwhile);
    if (fate == 0 || fate == 4) {
      return false; // it dies without a word
    }
    pauses.goOn();
    lock.close();
    return true;
  }

  /** Stands still until somebody else has had the lock and has written. */
  private void awaitNext(String name, long token) {
    long end = System.nanoTime() + MAX_PAUSE_NANOS;
    while (written.getOrDefault(name, 0L) <= token && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }

  /** Writes the token; something happens between the look at the lock and the commit. */
  private void write(ReplicatedKv kv, HeldLock lock, Runnable meanwhile) {
    try {
      if (flaw == Flaw.CHECKED_BEFORE_THE_LOG) {
        boolean _ =
            kv.transact(tx -> {
              lock.check(tx);
              return true;
            });
        meanwhile.run();
        var _ = map(kv).put(lock.name(), lock.token());
      } else {
        boolean _ =
            kv.guardedBy(lock)
                .transact(tx -> {
                  meanwhile.run();
                  map(kv).in(tx).put(lock.name(), lock.token());
                  return true;
                });
      }
      Long _ = written.merge(lock.name(), lock.token(), Math::max);
    } catch (LockLostException e) {
      var _ = refused.incrementAndGet();
    } catch (KvException e) {
      // Whether it was written or not, the watch shows it.
    }
  }

  /** Reads the log. */
  private static final class Judge implements Flow.Subscriber<CommitEvent> {

    private final Map<String, Long> highest = new HashMap<>();
    private final List<String> late = new ArrayList<>();
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private volatile boolean isLate;

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      for (Change change : event.changes()) {
        Change.Put put = (Change.Put) change;
        String lock = new String(put.key(), StandardCharsets.UTF_8).substring(PREFIX.length());
        if (lock.equals("end")) {
          var _ = end.complete(null);
          return;
        }
        long token = Codec.int64().decode(put.value());
        long before = highest.getOrDefault(lock, 0L);
        if (token < before) {
          isLate = true;
          late.add(lock + ": " + token + " after " + before);
        }
        Long _ = highest.merge(lock, token, Math::max);
      }
    }

    @Override
    public void onError(Throwable why) {
      var _ = end.completeExceptionally(why);
    }

    @Override
    public void onComplete() {}
  }
}
