// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.ReplicaHash;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Compares the stores of a deployment's replicas: equal positions must have equal hashes. Each
 * store's state records must fit together.
 */
final class Replicas {

  private record Place(String group, LogPosition position) {}

  private record Seen(String machine, String sha256) {}

  private static final int MAX_ROUNDS = 40;

  private final Kernel kernel = Kernel.current();
  private final Deployment deployment;
  private final Map<Place, Seen> seen = new HashMap<>();

  Replicas(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Hashes each replica once, wherever it stands. Returns whether all were at one position. */
  boolean compare(List<Machine> machines) {
    Map<Machine, CompletableFuture<Map<String, ReplicaHash>>> answers = new LinkedHashMap<>();
    machines.forEach(machine -> answers.put(machine, machine.call(Replicas::hashes)));
    machines.stream()
        .map(Machine::life)
        .filter(Objects::nonNull)
        .forEach(life -> life.host.checkRecords());
    Set<Place> places = new HashSet<>();
    boolean areComplete = true;
    for (var answer : answers.entrySet()) {
      try {
        Session.join(answer.getValue())
            .forEach((group, hash) -> places.add(note(answer.getKey(), group, hash)));
      } catch (KvException | IllegalStateException closing) {
        areComplete = false;
      }
    }
    return areComplete && places.size() == places.stream().map(Place::group).distinct().count();
  }

  /** For a cluster without load. */
  void compareAtOnePosition(List<Machine> machines) {
    for (int round = 0; !compare(machines); round++) {
      if (round == MAX_ROUNDS) {
        throw new AssertionError("the replicas of an idle cluster do not reach one position");
      }
      kernel.sleep(kernel.random().nextLong(Load.SECOND));
    }
  }

  private Place note(Machine machine, String group, ReplicaHash hash) {
    Place place = new Place(deployment.cluster + "/" + group, hash.position());
    Seen other = seen.putIfAbsent(place, new Seen(machine.name, hash.sha256()));
    if (other != null) {
      kernel.count("load: stores compared");
      if (!other.sha256.equals(hash.sha256())) {
        throw new AssertionError(
            "the stores of " + other.machine + " and " + machine + " differ at " + place);
      }
    }
    return place;
  }

  private static Map<String, ReplicaHash> hashes(KvNode node) {
    Map<String, ReplicaHash> hashes = new TreeMap<>(Map.of(KvGroups.FIRST, node.hash()));
    node.groups().all().forEach((name, group) -> hashes.put(name, group.hash()));
    return hashes;
  }
}
