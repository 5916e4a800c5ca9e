// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SharedRoundTest {

  /* Each makes one operation for each caller, and takes as many microseconds. */
  private static final List<SharedRound.Replica> THREE =
      Collections.nCopies(
          3,
          (load, seconds) -> {
            int n = load.inFlight();
            Latency latency = new Latency(n, n, n, n, n);
            return new RoundResult(n, load.perSecond(), 0, null, 0, latency, latency);
          });

  @Test
  void dealsOutCallersAndRatesAndAddsUp() throws InterruptedException {
    SharedRound round = SharedRound.run(THREE, new LoadCase(Workload.LOCK, 64, 100), 1);
    assertThat(round.parts()).extracting(RoundResult::operations).containsExactly(22L, 21L, 21L);
    assertThat(round.sum().operations()).isEqualTo(64);
    assertThat(round.sum().perSecond()).isEqualTo(100);
    assertThat(round.sum().latency().p99()).isEqualTo(22);
  }

  @Test
  void aReplicaWithoutCallersOrRateIsLeftOut() throws InterruptedException {
    assertThat(SharedRound.run(THREE, LoadCase.closed(Workload.LOCK, 1), 1).parts()).hasSize(1);
    assertThat(SharedRound.run(THREE, new LoadCase(Workload.LOCK, 9, 2), 1).parts()).hasSize(2);
  }
}
