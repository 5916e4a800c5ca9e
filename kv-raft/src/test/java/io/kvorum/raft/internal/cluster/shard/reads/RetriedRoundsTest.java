// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.group.read.SharedRounds;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RetriedRoundsTest {

  @Test
  void aCallEndsThoughTheSchedulerClosesBeforeItsNextAttempt() {
    ManualClock clock = new ManualClock();
    Scheduler scheduler = clock.scheduler();
    SharedRounds<Long> rounds =
        new SharedRounds<>(
            scheduler,
            () -> CompletableFuture.failedFuture(new UnavailableException("it is closed", null)));
    CompletableFuture<Long> call =
        RetriedRounds.ask(
            rounds,
            new Lifecycle("n1", new RecentUse(scheduler)),
            scheduler,
            scheduler.deadline(Duration.ofSeconds(5)));
    assertThat(call).isNotDone();

    scheduler.close();
    clock.advance(Duration.ofSeconds(6));

    assertThatThrownBy(() -> call.getNow(0L))
        .hasCauseInstanceOf(UnavailableException.class)
        .hasMessageContaining("it is closed");
  }
}
