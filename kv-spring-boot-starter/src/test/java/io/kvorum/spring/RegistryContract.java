// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static io.kvorum.spring.Outcome.elsewhere;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.rules.ShortTimeout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** What a {@link LockRegistry} and its locks do. */
@SuppressWarnings("LockNotBeforeTry") // each test has a key of its own
abstract class RegistryContract {

  private static final String BOOT = "expected.spring.boot";
  private static final String BOOT_3 = "3\\..*"; // has no locks with a time to live
  private static final Duration BRIEF = Duration.ofMillis(50);
  private static final Duration LONG = Duration.ofMinutes(5);

  private final BackEnd store;
  private final RenewableLockRegistry<?> registry;
  private final RenewableLockRegistry<?> other;
  private final String key = UUID.randomUUID().toString();
  private final Lock lock;

  RegistryContract(BackEnd store) {
    this.store = store;
    this.registry = store.registry();
    this.other = store.registry();
    this.lock = registry.obtain(key);
  }

  private static boolean isFree(LockRegistry<?> at, String name) throws Exception {
    return elsewhere(
            () -> {
              Lock probe = at.obtain(name);
              boolean isTaken = probe.tryLock();
              if (isTaken) {
                probe.unlock();
              }
              return isTaken;
            })
        .get();
  }

  private void assertHeld() throws Exception {
    assertThat(isFree(registry, key)).as("for another thread").isFalse();
    assertThat(isFree(other, key)).as("for another instance").isFalse();
  }

  /* Returns once a lock that is taken now, for this time, has expired. */
  private void outlast(Duration time) {
    String clock = UUID.randomUUID().toString();
    ((DistributedLock) registry.obtain(clock)).lock(time);
    await().atMost(LONG).pollInterval(BRIEF).until(() -> isFree(other, clock));
  }

  @Test
  void eachWayOfLockingIsReentrant() throws Exception {
    lock.lock();
    registry.obtain(key).lockInterruptibly();
    assertThat(lock.tryLock()).isTrue();
    assertThat(lock.tryLock(-1, TimeUnit.SECONDS)).isTrue();
    for (int i = 0; i < 4; i++) {
      assertHeld();
      lock.unlock();
    }
    assertThat(isFree(other, key)).isTrue();
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
  }

  @Test
  void aKeyIsATextAndNamesOneLock() throws Exception {
    assertThat(registry.obtain(key)).isEqualTo(lock).hasSameHashCodeAs(lock);
    assertThat(registry.obtain(key + 2)).isNotEqualTo(lock);
    assertThat(other.obtain(key)).isNotEqualTo(lock);
    assertThatThrownBy(() -> registry.obtain(7L)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(lock::newCondition).isInstanceOf(UnsupportedOperationException.class);
    lock.lock();
    assertThat(isFree(registry, key + 2)).isTrue();
    ((ExpirableLockRegistry<?>) registry).expireUnusedOlderThan(0);
    assertHeld();
    registry.obtain(key).unlock();
  }

  @Test
  void onlyTheHolderUnlocksAndRenews() throws Exception {
    assertThatThrownBy(() -> registry.renewLock(key))
        .isInstanceOf(IllegalMonitorStateException.class);
    lock.lock();
    registry.renewLock(key);
    assertThat(elsewhere(() -> Outcome.of(lock::unlock)).get())
        .isEqualTo(elsewhere(() -> Outcome.of(() -> registry.renewLock(key))).get())
        .isEqualTo("IllegalMonitorStateException");
    assertHeld();
    lock.unlock();
  }

  @Test
  @SuppressWarnings("ReferenceEquality")
  void aWaitEndsByItsTimeAnInterruptOrTheUnlock() throws Exception {
    for (LockRegistry<?> at : List.of(registry, other)) {
      Lock wanted = at.obtain(key);
      lock.lock();
      assertThat(elsewhere(() -> wanted.tryLock(20, TimeUnit.MILLISECONDS)).get()).isFalse();

      FutureTask<String> interrupted =
          new FutureTask<>(() -> Outcome.of(wanted::lockInterruptibly));
      waiting(interrupted).interrupt();
      assertThat(interrupted.get()).isEqualTo("InterruptedException");

      FutureTask<Boolean> patient =
          new FutureTask<>(() -> {
            wanted.lock();
            boolean wasInterrupted = Thread.interrupted();
            wanted.unlock();
            return wasInterrupted;
          });
      waiting(patient).interrupt();
      lock.unlock();
      boolean keepsInterrupt = patient.get();
      // Spring Integration 6 forgets an interrupt that comes while it polls the table.
      assertThat(keepsInterrupt || store.differs(false, at == other)).isTrue();
      assertThat(isFree(other, key)).isTrue();
    }
  }

  private static Thread waiting(Runnable task) {
    Thread thread = new Thread(task);
    thread.start();
    await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> thread.getState().name().endsWith("WAITING"));
    return thread;
  }

  @Test
  void anInterruptedThread() throws Exception {
    Thread.currentThread().interrupt();
    assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> lock.tryLock(1, TimeUnit.DAYS))
        .isInstanceOf(InterruptedException.class);

    Thread.currentThread().interrupt();
    lock.lock();
    lock.unlock();
    boolean isTaken = lock.tryLock();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(isTaken).isEqualTo(store.differs(true, false));
  }

  @Test
  void executeLockedUnlocksWhateverHappens() throws Exception {
    assertThat(registry.executeLocked(key, () -> isFree(other, key))).isFalse();
    assertThat(registry.executeLocked(key, LONG, () -> isFree(other, key))).isFalse();
    assertThat(Outcome.of(() -> registry.executeLocked(key, () -> List.of().get(0))))
        .endsWith("IndexOutOfBoundsException");
    assertThat(isFree(other, key)).isTrue();
    lock.lock();
    assertThatThrownBy(() -> other.executeLocked(key, BRIEF, () -> "in"))
        .isInstanceOf(TimeoutException.class);
    lock.unlock();
  }

  @Test
  void threadsOfTwoInstancesExcludeEachOther() throws Exception {
    AtomicInteger count = new AtomicInteger();
    List<Future<Boolean>> threads = new ArrayList<>();
    for (LockRegistry<?> at : List.of(registry, other, registry, other, registry, other)) {
      threads.add(
          elsewhere(() -> {
            for (int i = 0; i < 5; i++) {
              at.executeLocked(
                  key,
                  () -> {
                    int before = count.get();
                    assertThat(isFree(other, key)).isFalse();
                    count.set(before + 1);
                  });
            }
            return true;
          }));
    }
    for (Future<Boolean> thread : threads) {
      assertThat(thread.get()).isTrue();
    }
    assertThat(count).hasValue(30);
  }

  @Test
  @DisabledIfSystemProperty(named = BOOT, matches = BOOT_3)
  void anExpiredLockGoesToOthersAndItsThreadIsTold() throws Exception {
    ((DistributedLock) lock).lock(BRIEF);
    Lock next = other.obtain(key);
    next.lock();
    assertThat(lock.tryLock()).isFalse();
    assertThatThrownBy(() -> registry.renewLock(key, LONG))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    assertHeld();
    next.unlock();
  }

  @Test
  @DisabledIfSystemProperty(named = BOOT, matches = BOOT_3)
  void aLockThatIsLeftToExpireCanBeTakenAgain() throws Exception {
    for (int i = 0; i < 3; i++) {
      assertThat(((DistributedLock) lock).tryLock(LONG, BRIEF)).isTrue();
      await().pollInterval(BRIEF).until(() -> isFree(other, key));
    }
    assertThat(isFree(registry, key)).as("by another thread").isEqualTo(store.differs(true, false));
  }

  @Test
  @DisabledIfSystemProperty(named = BOOT, matches = BOOT_3)
  void entriesAndRenewalsSetTheTimeAnew() throws Exception {
    List<Consumer<String>> extensions =
        List.of(
            name -> ((DistributedLock) registry.obtain(name)).lock(LONG),
            name -> registry.obtain(name).lock(),
            name -> {
              registry.obtain(name).lock();
              registry.obtain(name).unlock();
            },
            name -> registry.renewLock(name, LONG),
            registry::renewLock);
    List<String> extended = new ArrayList<>();
    List<Duration> firstTimes = new ArrayList<>();
    for (Consumer<String> extension : extensions) {
      ShortTimeout.untilEnough(first -> {
        String name = UUID.randomUUID().toString();
        return extendsInTime(name, first, extension) && extended.add(name) && firstTimes.add(first);
      });
    }
    ((DistributedLock) lock).lock(LONG);
    ((DistributedLock) lock).lock(BRIEF);
    registry.obtain(key + "untimed").lock();
    ((DistributedLock) registry.obtain(key + "untimed")).lock(BRIEF);
    outlast(Collections.max(firstTimes));

    for (int i = 0; i < extensions.size(); i++) {
      assertThat(isFree(other, extended.get(i))).as("extension %d", i).isFalse();
    }
    assertThat(isFree(other, key)).as("a shorter time").isTrue();
    assertThat(isFree(other, key + "untimed")).isEqualTo(store.differs(false, true));
  }

  /** False if the machine was so slow that the lock may have expired before its extension. */
  private boolean extendsInTime(String name, Duration first, Consumer<String> extension) {
    long begin = System.nanoTime();
    ((DistributedLock) registry.obtain(name)).lock(first);
    String outcome = Outcome.of(() -> extension.accept(name));
    if (System.nanoTime() - begin > first.toNanos() / 2) {
      return false;
    }
    assertThat(outcome).isEqualTo(Outcome.DONE);
    return true;
  }

  @Test
  void anElectionHasOneLeaderAndASuccessor() {
    List<LockRegistryLeaderInitiator> elections = new ArrayList<>();
    for (LockRegistry<?> at : List.of(registry, other)) {
      var election = new LockRegistryLeaderInitiator(at, new DefaultCandidate("host", key));
      election.setApplicationEventPublisher(event -> {});
      election.setHeartBeatMillis(20);
      election.start();
      elections.add(election);
      await().until(() -> elections.get(0).getContext().isLeader());
    }
    try {
      assertThat(elections.get(1).getContext().isLeader()).isFalse();
      elections.get(0).stop();
      await().atMost(LONG).until(() -> elections.get(1).getContext().isLeader());
    } finally {
      elections.forEach(LockRegistryLeaderInitiator::stop);
    }
  }
}
