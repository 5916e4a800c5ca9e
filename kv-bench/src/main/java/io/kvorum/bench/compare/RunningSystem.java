// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.peer.PeerProcess;
import io.kvorum.bench.peer.Usage;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The replicas of one system, a process each. Used by one thread. */
final class RunningSystem implements AutoCloseable {

  private static final long LEADER_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long POLL_MILLIS = 20;

  private final List<PeerProcess> replicas;

  /**
   * Waits until all replicas are up, and writes the keys.
   *
   * @param replicas just started; ended when this fails
   */
  RunningSystem(List<PeerProcess> replicas) throws InterruptedException {
    this.replicas = List.copyOf(replicas);
    try {
      for (PeerProcess replica : replicas) {
        replica.awaitReady();
      }
      awaitLeader().load();
    } catch (LoadFailedException | InterruptedException e) {
      close();
      throw e;
    }
  }

  boolean isAlive() {
    return replicas.stream().allMatch(PeerProcess::isAlive);
  }

  boolean offers(LoadCase load) {
    return replicas.get(0).workloads().contains(load.workload())
        && (replicas.size() > 1 || !load.workload().isAtFollower());
  }

  Map<String, String> settings() {
    return replicas.get(0).settings();
  }

  /** One round, asked for where its workload says, and what it has cost the processes. */
  Measured round(LoadCase load, double seconds) throws InterruptedException {
    PeerProcess leader = awaitLeader();
    List<PeerProcess> followers = new ArrayList<>(replicas);
    followers.remove(leader);
    if (load.workload().isAtFollower()) {
      followers = followers.subList(0, 1); // the others have next to nothing to do
    }
    PeerProcess asked = load.workload().isAtFollower() ? followers.get(0) : leader;
    List<Usage> leaderBefore = usage(List.of(leader));
    List<Usage> followersBefore = usage(followers);
    RoundResult result =
        load.workload().isAtAllReplicas()
            ? atAll(leader, followers, load, seconds)
            : asked.round(load, seconds);
    List<Usage> leaderAfter = usage(List.of(leader));
    List<Usage> followersAfter = usage(followers);
    Map<Cost, Double> costs = new EnumMap<>(Cost.class);
    for (Cost cost : Cost.values()) {
      double used =
          cost.isOfLeader()
              ? cost.between(leaderBefore, leaderAfter)
              : cost.between(followersBefore, followersAfter);
      if (Double.isFinite(used / result.operations())) {
        costs.put(cost, used / result.operations());
      }
    }
    return new Measured(result, costs);
  }

  private static RoundResult atAll(
      PeerProcess leader, List<PeerProcess> followers, LoadCase load, double seconds)
      throws InterruptedException {
    List<SharedRound.Replica> all = new ArrayList<>();
    all.add(leader::round);
    followers.forEach(follower -> all.add(follower::round));
    return SharedRound.run(all, load, seconds).sum();
  }

  /** What a round gave, and what an operation of it cost. */
  record Measured(RoundResult result, Map<Cost, Double> costs) {}

  private static List<Usage> usage(List<PeerProcess> of) throws InterruptedException {
    List<Usage> all = new ArrayList<>();
    for (PeerProcess each : of) {
      all.add(each.usage());
    }
    return all;
  }

  private PeerProcess awaitLeader() throws InterruptedException {
    long end = System.nanoTime() + LEADER_NANOS;
    while (System.nanoTime() - end < 0) {
      for (PeerProcess replica : replicas) {
        if (replica.leads()) {
          return replica;
        }
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    throw new LoadFailedException("no replica led within a minute", null);
  }

  @Override
  public void close() {
    replicas.parallelStream().forEach(PeerProcess::close);
  }
}
