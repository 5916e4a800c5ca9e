// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static java.util.stream.Collectors.groupingBy;

import io.kvorum.api.KvException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.ReplicaHash;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * One cluster under the adversary: storms of a few episodes, each followed by a calm in which the
 * cluster must take writes again. No node may stop. In the end each replica must hold each
 * acknowledged put, and all must be equal.
 */
final class Round {

  /** On a crowded host an answer takes longer than the short timeouts, so Raft elects nobody. */
  @SuppressWarnings("serial")
  static final class StarvedException extends RuntimeException {}

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration POLL = Duration.ofMillis(10);
  private static final AtomicLong EPISODES = new AtomicLong();

  private final Random random;
  private final Cluster.Shape shape;
  private final Trace trace;
  private final Adversary adversary;
  private final Cluster cluster;
  private final Operator operator;
  private final List<Load> loads;

  Round(Cluster.Shape shape, Random random, Path folder, Trace trace) {
    this.random = random;
    this.shape = shape;
    this.trace = trace;
    this.adversary = new Adversary(trace);
    this.cluster = new Cluster(shape, folder, adversary, trace);
    this.operator = new Operator(cluster, shape, trace);
    this.loads = shape.groups().stream().map(group -> new Load(cluster, group, trace)).toList();
  }

  /**
   * Plays for about this time. After a violation it leaves the nodes as they are, for the trace.
   */
  void play(Duration time) throws InterruptedException {
    cluster.found();
    awaitWrites();
    for (long end = System.nanoTime() + time.toNanos();
        isSound() && System.nanoTime() - end < 0; ) {
      storm();
      awaitWrites();
    }
    await("the operator's last acts", () -> operator.busy().isEmpty());
    loads.forEach(Load::close);
    await("a read at each replica", this::holdsAllPuts);
    await("equal positions", () -> shape.groups().stream().allMatch(this::comparesReplicas));
    trace.count("elections", adversary.elections());
    if (isSound()) {
      cluster.close();
      adversary.close();
    }
  }

  private void storm() throws InterruptedException {
    for (int left = random.nextInt(1, 6); left > 0 && isSound(); left--) {
      String group = shape.groups().get(random.nextInt(shape.groups().size()));
      Episode episode =
          new Episode(
              EPISODES.incrementAndGet(),
              random.nextLong(),
              List.copyOf(cluster.members),
              cluster.leaders(group));
      adversary.begin(episode);
      operator.act(new Random(random.nextLong()));
      Thread.sleep(episode.remainingMillis());
    }
    adversary.calm();
  }

  private void awaitWrites() throws InterruptedException {
    for (Load load : loads) {
      long begun = load.begun();
      await(
          "a write",
          () -> {
            loads.forEach(Load::spread);
            return load.hasAcknowledgedAfter(begun);
          });
    }
  }

  private boolean holdsAllPuts() {
    try {
      loads.forEach(Load::checkReplicas);
      return true;
    } catch (KvException e) {
      trace.note("a replica does not answer yet: " + e);
      return false;
    }
  }

  /* False while the replicas are at different positions. */
  private boolean comparesReplicas(String group) {
    List<ReplicaHash> hashes =
        cluster.replicas(group).values().stream().map(KvGroup::hash).toList();
    Map<?, List<ReplicaHash>> byPosition =
        hashes.stream().collect(groupingBy(ReplicaHash::position));
    if (hashes.stream().distinct().count() > byPosition.size()) {
      trace.violation("REPLICAS DIFFER in " + group + ": " + hashes);
    }
    return byPosition.size() == 1;
  }

  private void await(String what, BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + PATIENCE.toNanos();
    for (boolean isCrowded = false; isSound() && !condition.getAsBoolean(); Thread.sleep(POLL)) {
      isCrowded |= isHostCrowded();
      if (System.nanoTime() - end > 0) {
        if (isCrowded) {
          throw new StarvedException();
        }
        trace.violation("STUCK: " + PATIENCE.toSeconds() + " s without " + what + ": " + states());
      }
    }
  }

  private static boolean isHostCrowded() {
    OperatingSystemMXBean host = ManagementFactory.getOperatingSystemMXBean();
    return host.getSystemLoadAverage() > 3 * host.getAvailableProcessors();
  }

  private boolean isSound() {
    for (String group : shape.groups()) {
      cluster
          .replicas(group)
          .forEach((node, replica) ->
              replica
                  .failure()
                  .filter(_ -> cluster.members.contains(node))
                  .ifPresent(cause -> trace.failure("STOPPED: " + node + " in " + group, cause)));
    }
    return trace.violations().isEmpty();
  }

  private Map<String, Object> states() {
    Map<String, Object> states = new TreeMap<>(Map.of("the operator", operator.busy()));
    cluster
        .nodes()
        .forEach((id, node) -> states.put(id, node.leader() + " " + node.ready().reason()));
    return states;
  }
}
