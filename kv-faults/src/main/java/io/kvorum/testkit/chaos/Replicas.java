// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.history.BasicKv;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProcessException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;

/**
 * How one client reaches the group: each call goes to any member, whether that member runs or not.
 */
final class Replicas {

  private static final Duration GRACE = Duration.ofMillis(500);

  /* The errors that faults may cause; empty: no response. A removed replica has failed. */
  private static final Set<String> EXPECTED =
      Set.of(
          "",
          "UnavailableException",
          "OutcomeUnknownException",
          "OverloadedException",
          "WriteConflictException",
          "KeyLockedException",
          "DiskFullException",
          "LockLostException",
          "StoreCorruptException",
          "StoreFailedException");

  private static final Set<String> UNKNOWN = Set.of("", "OutcomeUnknownException");

  private final ProcessCluster cluster;
  private final Supplier<String> choice;
  private final Duration timeout;

  Replicas(ProcessCluster cluster, Random random, Duration timeout) {
    this(cluster, () -> anyOf(cluster.ids(), random), timeout);
  }

  /** For a client that chooses the replica itself. */
  Replicas(ProcessCluster cluster, Supplier<String> choice, Duration timeout) {
    this.cluster = cluster;
    this.choice = choice;
    this.timeout = timeout;
  }

  /** The store as some replica offers it. */
  BasicKv kv() {
    return cluster.kv(any(), timeout);
  }

  /**
   * Asks some replica a question of {@link ChaosReplica}.
   *
   * @throws OutcomeUnknownException if the command may have been carried out
   * @throws UnavailableException if the command was not carried out
   */
  String ask(String word, String arguments) {
    try {
      return cluster
          .process(any())
          .ask(word + " " + timeout.toMillis() + " " + arguments, timeout.plus(GRACE));
    } catch (ReplicaProcessException e) {
      if (!EXPECTED.contains(e.kind())) {
        throw new AssertionError(word + " " + arguments + ": " + e.kind() + ", " + e.getMessage());
      }
      String message = String.valueOf(e.getMessage());
      throw UNKNOWN.contains(e.kind())
          ? new OutcomeUnknownException(message, e)
          : new UnavailableException(message, e);
    }
  }

  String any() {
    return choice.get();
  }

  private static String anyOf(List<String> ids, Random random) {
    return ids.get(random.nextInt(ids.size()));
  }
}
