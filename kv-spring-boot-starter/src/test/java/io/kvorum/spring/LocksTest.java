// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.spring.FaultyStore.Fault;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;

/** The adapters for Spring Integration and ShedLock. */
@KvorumTest
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // each test has a store of its own
class LocksTest {

  private static final Duration LIFE = Duration.ofMinutes(30);
  private static final Duration DAY = Duration.ofDays(1);

  private final ReplicatedKv kv;
  private final TestClock clock;
  private final KvorumLockRegistry registry;
  private final Lease rival;

  LocksTest(ReplicatedKv kv, TestClock clock) {
    this.kv = kv;
    this.clock = clock;
    this.registry = new KvorumLockRegistry(kv, LIFE);
    this.rival = Lease.open(kv, LIFE.multipliedBy(2));
  }

  @AfterEach
  void close() {
    registry.close();
    rival.close();
  }

  @Test
  void onlyAnInterruptibleWaitEndsByAnInterrupt() {
    Lock lock = registry.obtain("job");
    HeldLock held = rival.lock("job", Duration.ZERO);
    FutureTask<Boolean> wait = new FutureTask<>(() -> lock.tryLock(Long.MAX_VALUE, TimeUnit.DAYS));
    Thread waiter = new Thread(wait);
    waiter.start();
    await().until(() -> !kv.scan(LockKeys.queue("job", 0), 1).isEmpty());
    waiter.interrupt();
    assertThatThrownBy(wait::get).hasCauseInstanceOf(InterruptedException.class);
    held.close();

    Thread.currentThread().interrupt();
    lock.lock();
    lock.unlock();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(rival.tryLock("job")).isNotNull();
  }

  @Test
  void aLostLockIsToldAtTheUnlock() {
    Lock lock = registry.obtain("job");
    lock.lock();
    clock.advance(LIFE);
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(lock.tryLock()).isTrue();
  }

  @Test
  void aLostLockStillExcludesTheThreadsOfItsProcess() throws Exception {
    Lock lock = registry.obtain("job");
    lock.lock();
    clock.advance(LIFE);
    assertThat(Outcome.elsewhere(lock::tryLock).get()).isFalse();
    assertThatThrownBy(() -> registry.renewLock("job")).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(lock::lock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(Outcome.elsewhere(lock::tryLock).get()).isTrue();
  }

  @Test
  void threadsQueueInTheirOrderBehindOneClaim() throws Exception {
    HeldLock held = rival.lock("job", Duration.ZERO);
    List<Integer> served = new CopyOnWriteArrayList<>();
    LockRegistry<?> typed = registry;
    for (int i = 1; i <= 20; i++) {
      int number = i;
      var _ =
          Outcome.elsewhere(
              () -> Outcome.of(() -> typed.executeLocked("job", () -> served.add(number))));
      await().pollInterval(Duration.ofMillis(1)).until(() -> registry.size() == number);
    }
    assertThat(registry.obtain("job").tryLock(1, TimeUnit.MILLISECONDS)).isFalse();
    await().until(() -> !kv.scan(LockKeys.queue("job", 0), 1).isEmpty());
    assertThat(kv.scan(LockKeys.queue("job", 0), 20)).hasSize(1);
    held.close();
    await().atMost(LIFE).until(() -> registry.size() == 0);
    assertThat(served).hasSize(20).isSorted();
  }

  @Test
  void theLockOfAnEndedThreadIsFreed() throws Exception {
    try (KvorumLockRegistry brief = new KvorumLockRegistry(kv, Duration.ofSeconds(2))) {
      assertThat(Outcome.elsewhere(brief.obtain("job")::tryLock).get()).isTrue();
      await().atMost(Duration.ofMinutes(1)).until(() -> brief.size() == 0);
      assertThat(rival.tryLock("job")).isNotNull();
    }
  }

  @Test
  @DisabledIfSystemProperty(named = "expected.spring.boot", matches = "3\\..*")
  void anExpiredLockLeavesNoHold() {
    Lock lock = registry.obtain("job"); // a lambda must not capture a type that Boot 3 lacks
    assertThatThrownBy(() -> ((DistributedLock) lock).lock(Duration.ZERO))
        .isInstanceOf(InvalidArgumentException.class);
    ((DistributedLock) lock).lock(Duration.ofMillis(1));
    await().until(() -> registry.size() == 0);
    assertThat(rival.tryLock("job")).isNotNull();
  }

  @Test
  void aClosedRegistryEndsTheWaitsAndKeepsTheHolders() throws Exception {
    Lock lock = registry.obtain("job");
    lock.lock();
    Future<String> waiter = Outcome.elsewhere(() -> Outcome.of(lock::lock));
    await().until(() -> registry.size() == 2);
    registry.close();
    assertThat(waiter.get()).isEqualTo("IllegalStateException");
    assertThatThrownBy(registry.obtain("another")::tryLock)
        .isInstanceOf(IllegalStateException.class);
    assertThat(rival.tryLock("job")).isNull();
    lock.unlock();
    assertThat(rival.tryLock("job")).isNotNull();
  }

  @Test
  void aClosedNodeEndsTheWaitsForAThreadOfItsProcess(LocalCluster cluster) throws Exception {
    Lock lock = registry.obtain("job");
    lock.lock();
    Future<String> untimed = Outcome.elsewhere(() -> Outcome.of(lock::lock));
    Future<String> timed = Outcome.elsewhere(() -> Outcome.of(lock::lockInterruptibly));
    await().until(() -> registry.size() == 3);

    cluster.ids().forEach(cluster::stop);

    assertThat(List.of(untimed.get(), timed.get())).containsOnly("UnavailableException");
    assertThat(registry.size()).isOne();
  }

  @Test
  void aLeaderIsToldOfItsLossAndStandsAgain() {
    List<String> events = new CopyOnWriteArrayList<>();
    LockRegistryLeaderInitiator election =
        new LockRegistryLeaderInitiator(
            registry,
            new DefaultCandidate("host", "billing") {
              @Override
              public void onGranted(Context context) {
                events.add("granted");
              }

              @Override
              public void onRevoked(Context context) {
                events.add("revoked");
              }
            });
    election.setApplicationEventPublisher(event -> {});
    election.setHeartBeatMillis(20);
    election.start();
    try {
      await().until(() -> events.equals(List.of("granted")));
      assertThat(rival.tryLock("billing")).isNull();
      clock.advance(LIFE);
      await().until(() -> events.equals(List.of("granted", "revoked", "granted")));
    } finally {
      election.stop();
    }
    assertThat(rival.lock("billing", Duration.ofMinutes(1)).isHeld()).isTrue();
  }

  @Test
  void aJobThatEndsLateLeavesTheLockOfTheNextOneAlone() {
    try (KvorumLockProvider provider = provider(kv)) {
      LockConfiguration job = job("job", LIFE, Duration.ZERO);
      SimpleLock late = provider.lock(job).orElseThrow();
      assertThat(kv.scan(KeyRange.all(), 3))
          .as("exports leave out locks and announcements")
          .extracting(entry -> LockKeys.contains(entry.key()))
          .containsExactly(true, false);
      clock.advance(LIFE);
      SimpleLock next = provider.lock(job).orElseThrow();

      late.unlock();
      assertThat(provider.lock(job)).isEmpty();
      Thread.currentThread().interrupt();
      next.unlock();
      assertThat(Thread.interrupted()).isTrue();
      provider.lock(job).orElseThrow().unlock();
    }
  }

  @Test
  void byDefaultTheJobOfASilentProcessKeepsItsLockUntilLockAtMostFor(LocalCluster cluster) {
    LockConfiguration job = job("job", DAY, Duration.ZERO);
    try (KvorumLockProvider silent = new KvorumLockProvider(kv)) {
      silent.lock(job).orElseThrow().unlock();
      assertThat(silent.lock(job)).isPresent();
      cluster.restart("n1"); // the provider stays with the node that has stopped
    }

    try (KvorumLockProvider next = new KvorumLockProvider(cluster.awaitKv())) {
      clock.advance(DAY.minusHours(1));
      assertThat(next.lock(job)).isEmpty();
      clock.advance(Duration.ofHours(1));
      next.lock(job).orElseThrow().unlock();
    }
  }

  @Test
  void theJobsOfADeadProcessAreFreeWhenItsLeaseEnds(LocalCluster cluster) {
    LockConfiguration plain = job("plain", DAY, Duration.ZERO);
    LockConfiguration rare = job("rare", DAY, LIFE.multipliedBy(3));
    try (KvorumLockProvider dying = provider(kv)) {
      assertThat(dying.lock(plain)).isPresent();
      assertThat(dying.lock(rare)).isPresent();
      cluster.restart("n1"); // the lease stays with the node that has stopped
    }

    try (KvorumLockProvider next = provider(cluster.awaitKv())) {
      assertThat(next.lock(plain)).isEmpty();
      clock.advance(LIFE);
      next.lock(plain).orElseThrow().unlock();
      assertThat(next.lock(rare)).as("within lockAtLeastFor").isEmpty();
      clock.advance(LIFE.multipliedBy(2));
      next.lock(rare).orElseThrow().unlock();
    }
  }

  @Test
  void aJobKeepsItsLockOverAPauseOfAllAndWhileItsServiceStops() {
    LockConfiguration job = job("job", DAY, Duration.ZERO);
    try (KvorumLockProvider other = provider(kv)) {
      SimpleLock running;
      try (KvorumLockProvider stopping = provider(kv)) {
        running = stopping.lock(job).orElseThrow();
        clock.advance(LIFE.multipliedBy(2));
      }
      assertThat(other.lock(job)).isEmpty();

      running.unlock();
      assertThat(kv.scan(KeyRange.all(), 3)).as("only the other is announced").hasSize(1);
      other.lock(job).orElseThrow().unlock();
    }
  }

  @Test
  void aJobKeepsItsLockIfTheReplicaClosesBeforeItEnds(LocalCluster cluster) {
    LockConfiguration plain = job("plain", DAY, Duration.ZERO);
    LockConfiguration extended = job("extended", LIFE, Duration.ZERO);
    KvorumLockProvider stopping = provider(kv);
    SimpleLock running = stopping.lock(plain).orElseThrow();
    SimpleLock brief = stopping.lock(extended).orElseThrow();
    stopping.close();
    assertThatThrownBy(() -> stopping.lock(plain)).isInstanceOf(IllegalStateException.class);
    assertThat(brief.extend(DAY, Duration.ZERO)).isPresent();
    cluster.restart("n1");

    try (KvorumLockProvider next = provider(cluster.awaitKv())) {
      clock.advance(DAY.dividedBy(2));
      assertThat(next.lock(plain)).isEmpty();
      assertThat(next.lock(extended)).isEmpty();
      running.unlock(); // reaches no store
      clock.advance(DAY.dividedBy(2));
      next.lock(plain).orElseThrow().unlock();
      next.lock(extended).orElseThrow().unlock();
    }
  }

  @Test
  void aTakeOrReleaseInDoubtIsSettled() {
    LockConfiguration job = job("job", DAY, Duration.ZERO);
    FaultyStore store = new FaultyStore(kv);
    try (KvorumLockProvider unlucky = provider(store.kv);
        KvorumLockProvider other = provider(kv)) {
      for (Fault fault : Fault.values()) {
        store.faults.add(fault);
        SimpleLock lock = unlucky.lock(job).orElseThrow();
        store.faults.add(fault);
        lock = lock.extend(DAY, Duration.ZERO).orElseThrow();
        assertThat(other.lock(job)).isEmpty();
        store.faults.add(fault);
        lock.unlock();
        awaitFree(other, job);
        awaitFree(unlucky, job);
      }

      store.faults.addAll(List.of(Fault.ANSWER_LOST, Fault.REQUEST_LOST, Fault.REQUEST_LOST));
      assertThatThrownBy(() -> unlucky.lock(job("job", DAY, DAY)))
          .isInstanceOf(LockException.class)
          .hasCauseInstanceOf(OutcomeUnknownException.class);
      awaitFree(other, job);
      awaitFree(unlucky, job);
    }
  }

  private static void awaitFree(LockProvider provider, LockConfiguration job) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> provider.lock(job), Optional::isPresent)
        .orElseThrow()
        .unlock();
  }

  private static KvorumLockProvider provider(ReplicatedKv kv) {
    return new KvorumLockProvider(kv, LIFE);
  }

  private static LockConfiguration job(String name, Duration atMost, Duration atLeast) {
    return new LockConfiguration(Instant.now(), name, atMost, atLeast);
  }
}
