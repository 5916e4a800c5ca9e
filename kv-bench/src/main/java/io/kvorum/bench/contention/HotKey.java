// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.contention;

import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.driver.Workload;
import io.kvorum.raft.KvNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Puts, adds and merges on one key.
 *
 * @param loneMerges of one caller at the leader
 * @param mergeShares each replica's share of the merges, the leader's first
 */
record HotKey(
    CaseResult puts,
    CaseResult adds,
    CaseResult merges,
    CaseResult loneMerges,
    List<Double> mergeShares) {

  private static final int KEYS = 1_000; // the driver wants some; these workloads use none

  /** Measures the cases in turns. */
  static HotKey measure(List<KvNode> nodes, int callers, double warmup, int rounds, double seconds)
      throws InterruptedException {
    List<SharedRound.Replica> replicas = new ArrayList<>();
    for (KvNode node : nodes) {
      replicas.add(
          new LoadDriver(new WaitingCalls(node.kv()), new KeySpace(KEYS), callers, 1)::part);
    }
    List<LoadCase> cases =
        List.of(
            LoadCase.closed(Workload.HOT_PUT, callers),
            LoadCase.closed(Workload.COUNTER, callers),
            LoadCase.closed(Workload.MERGE, callers),
            LoadCase.closed(Workload.MERGE, 1));
    Map<LoadCase, List<RoundResult>> all = new LinkedHashMap<>();
    double[] merged = new double[nodes.size()];
    for (int round = warmup > 0 ? 0 : 1; round <= rounds; round++) {
      for (LoadCase load : cases) {
        SharedRound shared = SharedRound.run(replicas, load, round == 0 ? warmup : seconds);
        if (round > 0) {
          all.computeIfAbsent(load, first -> new ArrayList<>()).add(shared.sum());
        }
        for (int i = 0; round > 0 && load.equals(cases.get(2)) && i < merged.length; i++) {
          merged[i] += shared.parts().get(i).result().perSecond();
        }
      }
    }
    List<CaseResult> results = new ArrayList<>();
    all.forEach((load, each) -> results.add(CaseResult.of(load, each)));
    double sum = Math.max(Double.MIN_NORMAL, Arrays.stream(merged).sum());
    return new HotKey(
        results.get(0),
        results.get(1),
        results.get(2),
        results.get(3),
        IntStream.range(0, merged.length).mapToObj(i -> merged[i] / sum).toList());
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "adds to one key from %d threads: %,.0f/s, puts %,.0f/s; ratio %.2f; failed calls: %d%n"
            + "merge from %d threads: %,.0f/s, from one at the leader %,.0f/s; ratio %.2f;"
            + " failed calls: %d; shares, the leader first: %s",
        adds.load().inFlight(),
        adds.perSecond(),
        puts.perSecond(),
        adds.perSecond() / puts.perSecond(),
        adds.errors() + puts.errors(),
        merges.load().inFlight(),
        merges.perSecond(),
        loneMerges.perSecond(),
        merges.perSecond() / loneMerges.perSecond(),
        merges.errors() + loneMerges.errors(),
        mergeShares.stream().map(s -> String.format(Locale.ROOT, "%.0f %%", 100 * s)).toList());
  }
}
