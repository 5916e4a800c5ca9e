// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SharedRoundTest {

  private final SimulatedTime time = new SimulatedTime();

  @Test
  void dealsOutCallersAndAddsUp() throws InterruptedException {
    SharedRound round =
        SharedRound.run(answering(1_000, 1_000, 1_000), LoadCase.closed(Workload.PUT, 64), 1);

    assertThat(round.parts())
        .extracting(part -> part.result().operations())
        .containsExactly(22L, 21L, 21L);
    assertThat(round.sum().operations()).isEqualTo(64);
  }

  @Test
  void callersAreNumberedAcrossTheReplicas() throws InterruptedException {
    List<Integer> firsts = Collections.synchronizedList(new ArrayList<>());
    List<SharedRound.Replica> replicas = answering(1_000, 1_000, 1_000);
    replicas.replaceAll(replica ->
        (load, seconds, lag) -> {
          firsts.add(load.firstCaller());
          return replica.part(load, seconds, lag);
        });

    SharedRound.run(replicas, LoadCase.closed(Workload.PUT, 8), 1);

    assertThat(firsts).containsExactlyInAnyOrder(0, 3, 6);
  }

  @Test
  void dealsOutARate() throws InterruptedException {
    SharedRound round = SharedRound.run(answering(1, 1, 1), new LoadCase(Workload.PUT, 64, 100), 1);

    assertThat(round.parts())
        .extracting(part -> part.result().operations())
        .containsExactly(34L, 33L, 33L);
    assertThat(round.sum().perSecond()).isEqualTo(100);
  }

  @Test
  void aReplicaWithoutCallersOrRateIsLeftOut() throws InterruptedException {
    assertThat(SharedRound.run(answering(1, 1, 1), LoadCase.closed(Workload.PUT, 1), 1).parts())
        .hasSize(1);
    assertThat(SharedRound.run(answering(1, 1, 1), new LoadCase(Workload.PUT, 9, 2), 1).parts())
        .hasSize(2);
  }

  @Test
  void percentilesAreThoseOfAllRequestsAndNotOfOneReplica() throws InterruptedException {
    RoundResult sum =
        SharedRound.run(answering(2, 4, 9), new LoadCase(Workload.PUT, 30, 300), 1).sum();

    assertThat(sum.latency().p50()).isCloseTo(4_000, withinPercentage(1));
    assertThat(sum.latency().p90()).isCloseTo(9_000, withinPercentage(1));
  }

  @Test
  void aStallOfOneReplicaCountsForEveryRequestThatWasDueThere() throws InterruptedException {
    List<SharedRound.Replica> replicas = answering(1, 1);
    replicas.add(replica(new FakeTarget(n -> time.after(n == 0 ? 600 : 0))));

    RoundResult sum = SharedRound.run(replicas, new LoadCase(Workload.PUT, 3, 300), 1).sum();

    // 60 of 300 requests wait for 600, 590, .. 10 ms. Counted from the sending, one does.
    assertThat(sum.latency().p90()).isBetween(290_000.0, 311_000.0);
    assertThat(sum.sinceSent().p99()).isCloseTo(1_000, withinPercentage(1));
  }

  @Test
  void atARateTheReplicasTakeTurns() throws InterruptedException {
    List<Long> millis = Collections.synchronizedList(new ArrayList<>());
    FakeTarget target =
        new FakeTarget(n -> {
          millis.add(Math.round(time.nanos() / 1e6));
          return time.after(1);
        });
    List<SharedRound.Replica> replicas = List.of(replica(target), replica(target), replica(target));

    var _ = SharedRound.run(replicas, new LoadCase(Workload.PUT, 3, 30), 0.19);

    assertThat(millis).containsExactlyInAnyOrder(0L, 33L, 67L, 100L, 133L, 167L);
  }

  /** Replicas that answer after so many milliseconds. */
  private List<SharedRound.Replica> answering(long... millis) {
    List<SharedRound.Replica> replicas = new ArrayList<>();
    for (long each : millis) {
      replicas.add(replica(new FakeTarget(n -> time.after(each))));
    }
    return replicas;
  }

  private SharedRound.Replica replica(Target target) {
    return new LoadDriver(target, new KeySpace(1_000), 1, 1, time)::part;
  }
}
