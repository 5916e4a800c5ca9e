// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static java.util.stream.Collectors.joining;

import io.kvorum.api.SyncMode;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The real nodes of one round. Thread-safe; one thread at a time starts or stops a node. */
final class Cluster implements AutoCloseable {

  /** The longest election timeout: a fifth of the default, for five times the elections. */
  static final int TIMEOUT_MILLIS = 220;

  private static final int SHORTEST_TIMEOUT_MILLIS = 120;
  private static final String SECOND = "second";

  /** A cluster in two groups keeps its members. */
  record Shape(int nodes, boolean hasTwoGroups, boolean hasLocalReads, int checkpointEvery) {

    /** Any four seeds in a row play three and five nodes, and two groups. */
    static Shape of(long seed, Random random) {
      return new Shape(
          Math.floorMod(seed, 4) == 1 ? 5 : 3,
          Math.floorMod(seed, 4) == 0,
          random.nextBoolean(),
          random.nextBoolean() ? 25 : 10_000);
    }

    List<String> groups() {
      return hasTwoGroups ? List.of(KvGroups.FIRST, SECOND) : List.of(KvGroups.FIRST);
    }
  }

  private final Shape shape;
  private final Path folder;
  private final Adversary adversary;
  private final Trace trace;
  private final List<String> founders;
  private final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private final Map<String, KvNode> running = new ConcurrentHashMap<>();

  /** The nodes that must run in a calm, whether they run now or not. */
  final SortedSet<String> members = new ConcurrentSkipListSet<>();

  Cluster(Shape shape, Path folder, Adversary adversary, Trace trace) {
    this.trace = trace;
    this.shape = shape;
    this.folder = folder;
    this.adversary = adversary;
    this.founders = IntStream.rangeClosed(1, shape.nodes()).mapToObj(i -> "n" + i).toList();
    List<Integer> free = FreePorts.choose(shape.nodes());
    founders.forEach(id -> ports.put(id, free.get(founders.indexOf(id))));
  }

  void found() {
    members.addAll(founders);
    inParallel(founders, this::start);
    if (shape.hasTwoGroups()) {
      inParallel(List.copyOf(running.values()), node -> node.groups().add(SECOND, foundersList()));
    }
  }

  /** A name with an address, for a node that is to join. */
  synchronized String newNode() {
    String id = "n" + (ports.size() + 1);
    ports.put(id, FreePorts.choose(1).getFirst());
    return id;
  }

  /** Starts a node as its service would be: again, while it finds nobody to join. */
  void start(String id) {
    while (!running.containsKey(id)) {
      KvNode.Builder node =
          KvNode.builder()
              .dataDir(folder.resolve(id))
              .peer(id, address(id))
              .cluster(folder.getFileName().toString()) // Ratis names its JMX beans by it
              .electionTimeout(
                  Duration.ofMillis(SHORTEST_TIMEOUT_MILLIS), Duration.ofMillis(TIMEOUT_MILLIS))
              .requestTimeout(Duration.ofSeconds(3))
              .checkpointEvery(shape.checkpointEvery())
              .localReads(shape.hasLocalReads())
              .diskReserve(0)
              .fsmSyncMode(SyncMode.NOWAL);
      if (founders.contains(id)) {
        node.group(foundersList());
      } else {
        node.seeds(members.stream().map(this::address).collect(joining(",")));
      }
      try {
        running.put(id, adversary.connect(id, node).start());
      } catch (UnavailableException e) {
        trace.note(id + " has not started: " + e);
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS));
      }
    }
  }

  /**
   * @param crashes whether the others hear nothing of it
   */
  void stop(String id, boolean crashes) {
    KvNode node = running.remove(id);
    if (crashes) {
      adversary.unplug(id);
    }
    if (node != null) {
      node.close();
    }
  }

  /** The running members, by name. */
  SortedMap<String, KvNode> nodes() {
    SortedMap<String, KvNode> nodes = new TreeMap<>(running);
    nodes.keySet().retainAll(members);
    return nodes;
  }

  /** The replicas of a group at the running members, by name. */
  SortedMap<String, KvGroup> replicas(String group) {
    SortedMap<String, KvGroup> replicas = new TreeMap<>();
    nodes()
        .forEach((id, node) -> {
          KvGroup replica =
              group.equals(SECOND) ? node.groups().all().get(group) : SimulatedStart.first(node);
          if (replica != null) { // else its node is stopping
            replicas.put(id, replica);
          }
        });
    return replicas;
  }

  /** The nodes that take themselves for the leader of a group. */
  List<String> leaders(String group) {
    return replicas(group).entrySet().stream()
        .filter(replica -> replica.getValue().isLeader())
        .map(Map.Entry::getKey)
        .toList();
  }

  private String foundersList() {
    return founders.stream().map(id -> id + "=" + address(id)).collect(joining(","));
  }

  private String address(String id) {
    return "127.0.0.1:" + ports.get(id);
  }

  private static <T> void inParallel(List<T> nodes, Consumer<T> work) {
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (T node : nodes) {
      all.add(
          CompletableFuture.runAsync(() -> work.accept(node), task -> new Thread(task).start()));
    }
    all.forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    List<String> all = List.copyOf(running.keySet());
    all.forEach(adversary::unplug);
    inParallel(all, id -> stop(id, false));
  }
}
