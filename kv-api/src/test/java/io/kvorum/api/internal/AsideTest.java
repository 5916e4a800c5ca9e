// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class AsideTest {

  private final List<Runnable> queued = new ArrayList<>();

  @Test
  void theCallerRunsAPartThatNoThreadHasBegun() {
    List<Thread> runners = new ArrayList<>();
    Aside<Boolean> aside = new Aside<>(queued::add, () -> runners.add(Thread.currentThread()));

    assertThat(aside.end()).isTrue();
    queued.forEach(Runnable::run);

    assertThat(runners).containsExactly(Thread.currentThread());
  }

  @Test
  void aPartDoesNotBeginAfterTheClose() {
    AtomicBoolean hasRun = new AtomicBoolean();
    new Aside<>(queued::add, () -> hasRun.getAndSet(true)).close();

    queued.forEach(Runnable::run);

    assertThat(hasRun).isFalse();
  }

  @Test
  void theCallerGetsTheFailureAsItIs() {
    Error failure = new StackOverflowError();
    Aside<Boolean> aside =
        new Aside<>(
            Runnable::run,
            () -> {
              throw failure;
            });

    assertThatThrownBy(aside::end).isSameAs(failure);
  }

  @Test
  void anInterruptReachesThePartAndStaysOnlyWithTheCaller() {
    CompletableFuture<Boolean> hasBegun = new CompletableFuture<>();
    CompletableFuture<Boolean> staysInterrupted = new CompletableFuture<>();
    Executor pool =
        task ->
            Thread.ofPlatform()
                .start(() -> {
                  task.run();
                  staysInterrupted.complete(Thread.currentThread().isInterrupted());
                });
    Aside<String> aside =
        new Aside<>(
            pool,
            () -> {
              hasBegun.complete(true);
              while (!Thread.currentThread().isInterrupted()) {
                LockSupport.park();
              }
              return "interrupted";
            });
    var _ = hasBegun.join();

    Thread.currentThread().interrupt();

    assertThat(aside.end()).isEqualTo("interrupted");
    assertThat(Thread.interrupted()).isTrue();
    assertThat(staysInterrupted.join()).isFalse();
  }
}
