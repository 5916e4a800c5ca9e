// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class DrainLoopTest {

  private final List<Runnable> pool = new ArrayList<>();
  private final List<Boolean> ran = new ArrayList<>();

  @Test
  void aPassThatMayBlockGoesToThePoolAndTakesLaterRequestsAlong() {
    DrainLoop passes = new DrainLoop(mayBlock -> ran.add(mayBlock) && mayBlock, pool::add);

    passes.request();
    passes.request();
    assertThat(ran).containsExactly(false);
    assertThat(pool).hasSize(1);

    pool.remove(0).run();
    assertThat(ran).containsExactly(false, true);

    passes.request();
    assertThat(ran).containsExactly(false, true, false);
  }

  @Test
  void afterAThreadCouldNotBeStartedTheNextRequestTriesAgain() {
    DrainLoop passes =
        new DrainLoop(
            mayBlock -> ran.add(mayBlock) && mayBlock,
            task -> {
              if (ran.size() == 1) {
                throw new OutOfMemoryError("unable to create native thread");
              }
              task.run();
            });

    passes.request();
    passes.request();

    assertThat(ran).containsExactly(false, false, true);
  }

  @Test
  void afterAPassHasThrownTheNextRequestTriesAgain() {
    DrainLoop passes =
        new DrainLoop(
            mayBlock -> {
              if (ran.add(mayBlock) && ran.size() == 1) {
                throw new StackOverflowError();
              }
              return true;
            },
            pool::add);

    passes.request();
    passes.request();

    assertThat(ran).hasSize(2);
  }

  @Test
  void aCallerDoesNotWaitForAPassAndItsRequestIsNotLost() throws Exception {
    CompletableFuture<Void> begun = new CompletableFuture<>();
    CompletableFuture<Void> goOn = new CompletableFuture<>();
    List<Thread> runners = new ArrayList<>();
    DrainLoop passes =
        new DrainLoop(
            mayBlock -> {
              begun.complete(null);
              goOn.join();
              return runners.add(Thread.currentThread());
            },
            pool::add);
    Thread first = new Thread(passes::request);
    first.start();
    begun.get();

    passes.request();
    passes.request();
    goOn.complete(null);
    first.join();

    assertThat(runners).containsExactly(first, first);
  }
}
