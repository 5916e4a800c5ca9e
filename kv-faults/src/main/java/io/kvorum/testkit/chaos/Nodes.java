// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProcessException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Queries the state of a cluster's nodes, and waits for them within the bounds of {@link Patience}.
 */
final class Nodes {

  private static final Duration ORDER = Duration.ofSeconds(20);
  private static final Duration GRACE = Duration.ofSeconds(10);

  /** The timeout of a call that should not take long. */
  static final Duration BRIEF = Duration.ofSeconds(2);

  /* Many times the duration of a fail-over, to distinguish a stuck cluster from a busy machine. */
  private static final Duration PROGRESS = Duration.ofSeconds(90);

  private final ProcessCluster cluster;
  private final boolean isPlaced;

  Nodes(ProcessCluster cluster) {
    this(cluster, false);
  }

  /**
   * @param isPlaced whether the cluster places its replicas itself
   */
  Nodes(ProcessCluster cluster, boolean isPlaced) {
    this.cluster = cluster;
    this.isPlaced = isPlaced;
  }

  /** Sends a command of {@link ChaosReplica} once. */
  String ask(String id, String word, String... arguments) {
    return ask(id, ORDER, word, arguments);
  }

  String ask(String id, Duration timeout, String word, String... arguments) {
    return cluster
        .process(id)
        .ask(
            word + " " + timeout.toMillis() + " " + String.join(" ", arguments),
            timeout.plus(GRACE));
  }

  /** Repeats a command until the node responds without an error. */
  String insist(String id, String word, String... arguments) throws InterruptedException {
    StringBuilder answer = new StringBuilder();
    Patience.repeat(
        id + " answers " + word,
        () -> {
          checkRuns(id);
          answer.append(ask(id, word, arguments));
        });
    return answer.toString();
  }

  /** Waits for {@code ready()}, and for nothing else. */
  void awaitReady(String id) throws InterruptedException {
    insist(id, "READY");
  }

  /** Waits until each of these healthy nodes has written into each group. */
  void awaitWrites(List<String> ids) throws InterruptedException {
    awaitWrites(ids, ORDER.dividedBy(2));
  }

  /** As {@link #awaitWrites(List)}, with another timeout for each write. */
  void awaitWrites(List<String> ids, Duration timeout) throws InterruptedException {
    for (String id : ids) {
      Patience.await(
          id + " of the healthy majority " + ids + " writes",
          PROGRESS,
          () -> ask(id, timeout, "PROBE").isEmpty());
    }
  }

  /**
   * Waits until all members run, know each other, and hold all entries that the group had
   * committed.
   */
  void awaitWhole() throws InterruptedException {
    AtomicLong index = new AtomicLong();
    Patience.repeat("the leader answers", () -> index.set(applied(cluster.awaitLeader())));
    for (String id : cluster.ids()) {
      Patience.await(
          id + " is back with all entries",
          () -> {
            cluster.ids().forEach(this::checkRuns);
            return applied(id) >= index.get();
          });
      Patience.await(
          id + " counts towards the majority again",
          () -> Directories.isAdmitted(cluster.directory(id)));
      if (!isPlaced) {
        Patience.await(
            id + " knows the members", () -> voters(id).equals(Set.copyOf(cluster.ids())));
      }
      awaitReady(id);
    }
    if (isPlaced) {
      insist(cluster.ids().get(0), "PLACED", cluster.ids().toArray(String[]::new));
    }
  }

  /** A node's view of itself and the cluster, or the reason why the node does not report it. */
  String describe(String id) {
    try {
      return ask(id, BRIEF, "DESCRIBE");
    } catch (ReplicaProcessException e) {
      return String.valueOf(e.getMessage());
    }
  }

  Set<String> voters(String id) {
    return Set.of(ask(id, "MEMBERS").split(" ", -1));
  }

  /** The other members that vote in the first group. */
  List<String> otherVoters(String id) throws InterruptedException {
    if (!isPlaced) {
      return cluster.others(id);
    }
    List<String> voters = List.of(insist(cluster.ids().get(0), "MEMBERS").split(" ", -1));
    return cluster.others(id).stream().filter(voters::contains).toList();
  }

  private long applied(String id) {
    return cluster.process(id).status().applied().index();
  }

  /*
   * A replica on an older directory may find out late, and asks to be started again. Any other stop
   * of a replica is a broken promise.
   */
  private void checkRuns(String id) {

    String failure = ask(id, "STOPPED");
    if (failure.contains("is an older copy")) {
      cluster.restart(id);
    } else if (!failure.isEmpty()) {
      throw new AssertionError(id + " has stopped: " + failure);
    }
  }
}
