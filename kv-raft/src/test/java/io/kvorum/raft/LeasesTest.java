// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.Announcement;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the Javadoc of leases promises, on one replica. */
@Timeout(300)
class LeasesTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path folder;
  private KvNode node;
  private ReplicatedKv kv;
  private KvMap<String, String> services;
  private Lease lease;

  @BeforeEach
  void start() {
    node = KvNode.open(folder.resolve("node"));
    await().atMost(PATIENCE).until(() -> node.featureLevel() >= 3);
    kv = node.kv().withTimeout(PATIENCE);
    services = kv.map("services/", Codec.utf8(), Codec.utf8());
    lease = Lease.open(kv, Lease.LONGEST);
  }

  @AfterEach
  void stop() {
    lease.close();
    node.close();
  }

  @Test
  void aFullLeaseRefusesMoreAndEndsInOneCommit() throws InterruptedException {
    List<CompletableFuture<HeldLock>> locks = new ArrayList<>();
    for (int i = 1; i < Lease.MOST_ENTRIES; i++) {
      locks.add(lease.lockAsync("order/" + i, Duration.ZERO));
    }
    lease.register(services, "a", "up");
    locks.forEach(CompletableFuture::join);
    assertThatThrownBy(() -> lease.tryLock("more")).isInstanceOf(OverloadedException.class);
    Watched watched = Watched.of(kv, KeyRange.all(), kv.readTimestamp());
    lease.close();
    assertThat(kv.scan(KeyRange.all(), 1, ReadOptions.at((Long) watched.next()))).isEmpty();
    watched.cancel();
  }

  @Test
  void aClosedLeaseLeavesNoRecordThoughItHeldNothingAtTheEnd() {
    List<LeaseBatch> sent = new CopyOnWriteArrayList<>();
    try (Lease job = Lease.open(spied(sent), Lease.LONGEST)) {
      job.lock("job", PATIENCE).close();
    }
    assertThat(sent).extracting(LeaseBatch::ends).containsExactly(false, false, true);
    assertThat(sent).extracting(LeaseBatch::lease).containsOnly(sent.get(0).lease());
  }

  @Test
  void aLeaseOfTransactionsIsWokenWhenTheLogFreesItsLock() {
    try (Lease wrapped = Lease.open(kv.guardedBy(tx -> {}), Lease.LONGEST)) {
      HeldLock lock = lease.lock("job", PATIENCE);
      CompletableFuture<HeldLock> next = wrapped.lockAsync("job", PATIENCE);
      await().atMost(PATIENCE).until(() -> kv.scan(LockKeys.TICKETS, 9).size() == 1);
      lock.close();
      assertThat(next.join().token()).isGreaterThan(lock.token());
    }
  }

  /* The store, whose leases note each batch that they send. */
  private ReplicatedKv spied(List<LeaseBatch> sent) {
    ClassLoader loader = LeaseLog.class.getClassLoader();
    LeaseLog log = kv.internals().leaseLog();
    Object spy =
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {LeaseLog.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("submit")) {
                sent.add((LeaseBatch) arguments[1]);
              }
              return method.invoke(log, arguments);
            });
    Object internals =
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {StoreInternals.class},
            (proxy, method, arguments) ->
                method.getName().equals("leaseLog")
                    ? spy
                    : method.invoke(kv.internals(), arguments));
    return (ReplicatedKv)
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {ReplicatedKv.class},
            (proxy, method, arguments) ->
                method.getName().equals("internals") ? internals : method.invoke(kv, arguments));
  }

  @Test
  void aBusyLockIsToldFromAnOutage() {
    var _ = lease.permit("pool", 2, Duration.ZERO);
    assertThat(lease.tryPermit("pool", 2)).isNotNull();
    assertThat(lease.tryPermit("pool", 2)).isNull();
    assertThatThrownBy(() -> lease.permit("pool", 2, Duration.ofMillis(20)))
        .isInstanceOf(LockBusyException.class);
    assertThat(kv.scan(LockKeys.ALL, 9)).as("its ticket is gone").hasSize(2);

    CompletableFuture<HeldLock> first = lease.lockAsync("job", PATIENCE);
    CompletableFuture<HeldLock> waiting = lease.lockAsync("job", Duration.ofDays(1));
    assertThat(first.join().isHeld()).isTrue();
    node.close();
    assertThatThrownBy(waiting::join).cause().isExactlyInstanceOf(UnavailableException.class);
  }

  @Test
  void badCallsAreRefusedAndLeaveNothing() {
    var _ = lease.lock("x", PATIENCE);
    assertThatThrownBy(() -> lease.permit("x", 2, PATIENCE))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("in use with 1 permits");
    assertThatThrownBy(() -> lease.tryLock("x".repeat(70_000)))
        .isInstanceOf(InvalidArgumentException.class);
    assertThatThrownBy(() -> lease.register(services, "a", "x".repeat(17 << 20)))
        .isInstanceOf(InvalidArgumentException.class);
    assertThatThrownBy(() -> kv.transact(tx -> lease.tryLock("y")))
        .isInstanceOf(IllegalStateException.class);
    assertThat(kv.scan(KeyRange.all(), 9)).hasSize(1);
  }

  @Test
  void anAnnouncementIsUpdatedWithoutAGapAndWithdrawn() throws InterruptedException {
    Watched watched = Watched.of(kv, KeyRange.all(), kv.readTimestamp());
    Announcement<String> replaced = lease.register(services, "a", "old");
    Announcement<String> state = lease.register(services, "a", "up");
    replaced.close();
    state.update("draining");
    assertThat(services.get("a")).isEqualTo("draining");
    state.close();
    assertThat(services.get("a")).isNull();
    assertThatThrownBy(() -> state.update("up")).isInstanceOf(IllegalStateException.class);

    byte[] key = Codec.utf8().encode("services/a");
    for (String value : List.of("old", "up", "draining")) {
      assertThat(kv.get(key, ReadOptions.at((Long) watched.next())))
          .isEqualTo(Codec.utf8().encode(value));
    }
    watched.cancel();
  }

  @Test
  void anExpiredValueIsNotRestoredWhileALaterOneMayHaveBeenWritten() {
    AtomicLong renewals = new AtomicLong();
    CompletableFuture<Boolean> isUnderWay = new CompletableFuture<>();
    CompletableFuture<Boolean> verdict = new CompletableFuture<>();
    KvMap<String, String> slow =
        services.guardedBy(tx -> {
          isUnderWay.complete(true);
          verdict.join();
        });
    try (Lease brief = Lease.open(kv, Duration.ofSeconds(1))) {
      brief.register(services.guardedBy(tx -> renewals.incrementAndGet()), "a", "up");
      CompletableFuture<?> later =
          CompletableFuture.runAsync(() -> brief.register(slow, "a", "down"));
      try {
        isUnderWay.join();
        services.remove("a"); // as its expiry would
        long before = renewals.get();
        await().atMost(PATIENCE).until(() -> renewals.get() > before + 2);
        assertThat(services.get("a")).isNull();
      } finally {
        verdict.completeExceptionally(new IllegalStateException("refused"));
      }

      assertThatThrownBy(later::join).hasRootCauseMessage("refused");
      await().atMost(PATIENCE).until(() -> "up".equals(services.get("a")));
    }
  }

  @Test
  void aSuccessorKeepsItsAnnouncementWhenThePredecessorCloses() {
    try (Lease predecessor = Lease.open(kv, Lease.LONGEST)) {
      predecessor.register(services, "a", "up");
      lease.register(services, "a", "up");
    }
    assertThat(services.get("a")).isEqualTo("up");
  }

  @Test
  @Tag("slow")
  @Tag("gate")
  void aForcedReleaseFencesAtOnceAndIsToldAndCounted() {
    try (Lease holder = Lease.open(kv, Duration.ofSeconds(9))) {
      HeldLock lock = holder.lock("job", PATIENCE);
      CompletableFuture<Boolean> told = new CompletableFuture<>();
      lock.onLost(() -> told.complete(true));
      CompletableFuture<HeldLock> next = lease.lockAsync("job", PATIENCE);
      var _ = kv.delete(new LockKeys.SeatKey("job", 0).encode());
      assertThatThrownBy(() -> services.guardedBy(lock).put("a", "late"))
          .isInstanceOf(LockLostException.class);
      assertThat(next.join().token()).isGreaterThan(lock.token());
      assertThat(told.join()).isTrue();
      await().atMost(PATIENCE).until(() -> node.lostLeases().getOrDefault("revoked", 0L) == 1);
    }
  }

  @Test
  void aLeaseThatIsNotRenewedExpiresAndIsCounted() {
    LeaseLog log = kv.internals().leaseLog();
    UUID id = UUID.randomUUID();
    List<LeaseStep> steps = List.of(new LeaseStep.Acquire(id, "job", 1, "", false, 0));
    LeaseReply dead =
        log.submit("", new LeaseBatch(id, 1, 0, 1_000, "n9", steps, false), PATIENCE).join();
    assertThat(lease.lock("job", PATIENCE).token())
        .isGreaterThanOrEqualTo(LogTime.after(dead.commitTs(), 1_000));
    await().atMost(PATIENCE).until(() -> node.lostLeases().getOrDefault("expired", 0L) == 1);
  }

  @Test
  @Tag("slow")
  @Tag("gate")
  void renewalsAndReleasesPassTheDiskReserve() {
    AtomicLong free = new AtomicLong(1L << 30);
    NodeBuilder builder = new NodeBuilder().freeBytes(free::get);
    try (KvNode low = builder.dataDir(folder.resolve("low")).diskReserve(1L << 29).start();
        Lease own = Lease.open(low.kv().withTimeout(PATIENCE), Duration.ofSeconds(9))) {
      await().atMost(PATIENCE).until(() -> low.featureLevel() >= 3);
      HeldLock kept = own.lock("kept", PATIENCE);
      HeldLock released = own.lock("released", PATIENCE);
      free.set(1L << 28);
      await().atMost(PATIENCE).until(low::isDiskLow);

      assertThatThrownBy(() -> own.lock("new", PATIENCE)).isInstanceOf(DiskFullException.class);
      released.close();
      assertThat(low.kv().scan(LockKeys.ALL, 9)).hasSize(1);
      long afterRelease = low.appliedPosition().index();
      await("a renewal").atMost(PATIENCE).until(() -> low.appliedPosition().index() > afterRelease);
      assertThat(kept.isHeld()).isTrue();
    }
  }
}
