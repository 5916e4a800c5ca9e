// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static io.kvorum.spring.Outcome.elsewhere;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.Test;

/** What an {@link ExtensibleLockProvider} and its locks do. */
abstract class ProviderContract {

  private static final Duration BRIEF = Duration.ofMillis(50);
  private static final Duration LONG = Duration.ofMinutes(5);

  private final ExtensibleLockProvider provider;
  private final ExtensibleLockProvider other;
  private final String name = UUID.randomUUID().toString();

  ProviderContract(BackEnd store) {
    this.provider = store.provider();
    this.other = store.provider();
  }

  private LockConfiguration job(Duration most, Duration least) {
    return new LockConfiguration(ClockProvider.now(), name, most, least);
  }

  private boolean isFree(LockProvider at) {
    Optional<SimpleLock> lock = at.lock(job(LONG, Duration.ZERO));
    lock.ifPresent(SimpleLock::unlock);
    return lock.isPresent();
  }

  private void awaitFree(LockProvider at) {
    await().atMost(Duration.ofMinutes(1)).pollInterval(BRIEF).until(() -> isFree(at));
  }

  @Test
  void aLockIsNotReentrantAndAnyThreadUnlocksItOnce() throws Exception {
    SimpleLock lock = provider.lock(job(LONG, Duration.ZERO)).orElseThrow();
    assertThat(isFree(provider)).isFalse();
    assertThat(isFree(other)).isFalse();
    assertThat(provider.lock(new LockConfiguration(Instant.now(), name + 2, BRIEF, BRIEF)))
        .isPresent();
    assertThat(elsewhere(() -> Outcome.of(lock::unlock)).get()).isEqualTo(Outcome.DONE);
    assertThat(isFree(other)).isTrue();
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> lock.extend(LONG, LONG)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void lockAtMostForEndsAHungJob() {
    for (LockProvider next : List.of(provider, other)) {
      SimpleLock hung = provider.lock(job(BRIEF, Duration.ZERO)).orElseThrow();
      awaitFree(next);
      assertThat(hung.extend(LONG, Duration.ZERO)).isEmpty();
    }
    assertThat(provider.lock(job(Duration.ZERO, Duration.ZERO))).isPresent();
    awaitFree(other);
  }

  @Test
  void lockAtLeastForOutlastsTheJob() {
    provider.lock(job(LONG, BRIEF)).orElseThrow().unlock();
    awaitFree(other);
    provider.lock(job(LONG, LONG)).orElseThrow().unlock();
    assertThat(isFree(provider)).isFalse();
    assertThat(isFree(other)).isFalse();
  }

  @Test
  void anExtensionReplacesTheLockAndBothTimes() {
    SimpleLock first = provider.lock(job(LONG, LONG)).orElseThrow();
    SimpleLock second = first.extend(LONG, Duration.ZERO).orElseThrow();
    assertThatThrownBy(first::unlock).isInstanceOf(IllegalStateException.class);
    assertThat(isFree(other)).isFalse();
    second.unlock();

    SimpleLock third = provider.lock(job(LONG, Duration.ZERO)).orElseThrow();
    assertThat(third.extend(BRIEF, Duration.ZERO)).isPresent();
    awaitFree(other);
  }

  @Test
  void aJobThatEndsLateAndTheLockOfTheNextOne() {
    SimpleLock late = provider.lock(job(BRIEF, Duration.ZERO)).orElseThrow();
    awaitFree(other);
    assertThat(other.lock(job(LONG, Duration.ZERO))).isPresent();
    late.unlock();
    assertThat(isFree(provider)).isFalse();
  }

  @Test
  void shedLocksExecutorAndKeepAliveWork() {
    List<Boolean> free = new ArrayList<>();
    Runnable extending =
        () -> {
          LockExtender.extendActiveLock(LONG, Duration.ZERO);
          free.add(isFree(other));
        };
    new DefaultLockingTaskExecutor(provider).executeWithLock(extending, job(LONG, LONG));
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try {
      Runnable plain = () -> free.add(isFree(other));
      new DefaultLockingTaskExecutor(new KeepAliveLockProvider(provider, timer))
          .executeWithLock(plain, job(LONG, Duration.ZERO));
    } finally {
      timer.shutdownNow();
    }
    assertThat(free).containsExactly(false, false);
    assertThat(isFree(other)).isTrue();
  }

  @Test
  void oneOfManySimultaneousCallsGetsTheLock() throws Exception {
    assertThat(isFree(provider)).isTrue();
    List<Future<Boolean>> calls = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      LockProvider at = i % 2 == 0 ? provider : other;
      calls.add(elsewhere(() -> at.lock(job(LONG, Duration.ZERO)).isPresent()));
    }
    int taken = 0;
    for (Future<Boolean> call : calls) {
      taken += call.get() ? 1 : 0;
    }
    assertThat(taken).isOne();
  }
}
