// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WorkerTest {

  private final Worker worker = Scheduler.SYSTEM.worker("worker", this::loop);
  private Runnable work = () -> {};
  private final CompletableFuture<Boolean> sawStop = new CompletableFuture<>();

  private void loop() {
    work.run();
    sawStop.complete(worker.isStopping());
  }

  private void start(Runnable given) {
    work = given;
    worker.start();
  }

  @Test
  void closeEndsARestAndWaitsForWhatFollowsIt() {
    start(
        () -> {
          worker.rest(1, TimeUnit.HOURS);
          Scheduler.SYSTEM.pause(TimeUnit.MILLISECONDS.toNanos(100), "in the last step");
        });
    assertThat(worker.isStopping()).isFalse();

    worker.close();

    assertThat(sawStop).isCompletedWithValue(true);
  }

  @Test
  void aLoopThatClosesItsWorkerDoesNotWaitForItself() throws Exception {
    start(worker::close);

    assertThat(sawStop.get(15, TimeUnit.SECONDS)).isTrue();
  }
}
