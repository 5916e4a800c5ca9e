// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DistributedLock;

/** The adapters for Spring Integration and ShedLock. */
@KvorumTest
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // each test has a store of its own
class LocksTest {

  private static final Duration LIFE = Duration.ofMinutes(30);
  private static final Duration DAY = Duration.ofDays(1);

  private final ReplicatedKv kv;
  private final TestClock clock;
  private final LeaseLockRegistry registry;
  private final Lease rival;

  LocksTest(ReplicatedKv kv, TestClock clock) {
    this.kv = kv;
    this.clock = clock;
    this.registry = new LeaseLockRegistry(Lease.open(kv, LIFE));
    this.rival = Lease.open(kv, LIFE.multipliedBy(2));
  }

  @AfterEach
  void close() {
    registry.close();
    rival.close();
  }

  @Test
  void aLockIsReentrantAndBelongsToItsThread() throws Exception {
    Lock lock = registry.obtain("job");
    lock.lock();
    assertThat(registry.obtain("job").tryLock(-1, TimeUnit.SECONDS)).isTrue();
    assertThat(CompletableFuture.supplyAsync(lock::tryLock).get()).isFalse();
    assertThatThrownBy(() -> CompletableFuture.runAsync(lock::unlock).get())
        .hasCauseInstanceOf(IllegalMonitorStateException.class);
    lock.unlock();
    assertThat(rival.tryLock("job")).isNull();
    lock.unlock();
    assertThat(rival.tryLock("job")).isNotNull();
    assertThat(lock.tryLock(1, TimeUnit.MILLISECONDS)).isFalse();
    assertThatThrownBy(() -> registry.obtain(new Object()))
        .isInstanceOf(InvalidArgumentException.class);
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
  @DisabledIfSystemProperty(named = "expected.spring.boot", matches = "3\\..*")
  void aLockWithATimeToLiveIsReleased() {
    DistributedLock lock = (DistributedLock) registry.obtain("job");
    lock.lock(Duration.ofMillis(1));
    assertThat(rival.lock("job", Duration.ofMinutes(1)).isHeld()).isTrue();
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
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
    try (LeaseLockProvider provider = provider(kv)) {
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
  void theJobsOfADeadProcessAreFreeWhenItsLeaseEnds(LocalCluster cluster) {
    LockConfiguration plain = job("plain", DAY, Duration.ZERO);
    LockConfiguration rare = job("rare", DAY, LIFE.multipliedBy(3));
    try (Lease lease = Lease.open(kv, LIFE)) {
      LeaseLockProvider dying = new LeaseLockProvider(kv, lease);
      assertThat(dying.lock(plain)).isPresent();
      assertThat(dying.lock(rare)).isPresent();
      cluster.restart("n1"); // the lease stays with the node that has stopped
    }

    try (LeaseLockProvider next = provider(cluster.awaitKv())) {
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
    try (LeaseLockProvider other = provider(kv)) {
      SimpleLock running;
      try (LeaseLockProvider stopping = provider(kv)) {
        running = stopping.lock(job).orElseThrow();
        clock.advance(LIFE.multipliedBy(2));
      }
      assertThat(other.lock(job)).isEmpty();

      running.unlock();
      assertThat(kv.scan(KeyRange.all(), 3)).as("only the other is announced").hasSize(1);
      other.lock(job).orElseThrow().unlock();
    }
  }

  private static LeaseLockProvider provider(ReplicatedKv kv) {
    return new LeaseLockProvider(kv, Lease.open(kv, LIFE));
  }

  private static LockConfiguration job(String name, Duration atMost, Duration atLeast) {
    return new LockConfiguration(Instant.now(), name, atMost, atLeast);
  }
}
