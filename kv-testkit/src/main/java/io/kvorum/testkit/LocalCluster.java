// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.GroupMember;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.KvNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster in this process, for tests. Each node has a directory of its own under one folder and a
 * free port of the loopback interface. The nodes are named n1, n2, and so on.
 *
 * <pre>{@code
 * KvNode follower = cluster.awaitFollower(); // of LocalCluster.start(folder, 3)
 * cluster.stop(follower.id());
 * cluster.awaitKv().put(key, value); // two of three are a majority
 * KvNode restarted = cluster.start(follower.id());
 * byte[] found = restarted.kv().get(key);
 * }</pre>
 *
 * <p>All nodes start at once and are closed at once. The election timeout is shorter than by
 * default (300 to 600 ms), because the nodes of one process pause together. Every wait ends after a
 * minute with an IllegalStateException that names the missing condition; {@link #awaitConverged}
 * throws UnavailableException. Use a cluster from one thread; only {@link #node}, {@link #leader}
 * and {@link #running} are thread-safe.
 */
public final class LocalCluster implements AutoCloseable {

  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final int START_ATTEMPTS = 5;
  private static final int MAX_REPLICAS = 7;

  private final Path folder;
  private final int size;
  private final boolean hasSeeds;
  private final Consumer<KvNode.Builder> settings;
  private final List<Integer> ports = new ArrayList<>();

  // guarded by itself
  private final TreeMap<String, KvNode> nodes = new TreeMap<>();

  private LocalCluster(Path folder, int size, boolean hasSeeds, Consumer<KvNode.Builder> settings) {
    this.hasSeeds = hasSeeds;
    this.folder = folder;
    this.size = size;
    this.settings = settings;
  }

  /**
   * Starts that many nodes. Returns when all of them listen, possibly before a leader is elected.
   */
  public static LocalCluster start(Path folder, int replicas) {
    return start(folder, replicas, builder -> {});
  }

  /**
   * Starts that many nodes, each with these settings on top of its directory, group and election
   * timeout. The settings are applied again at every {@link #start(String)}.
   */
  public static LocalCluster start(Path folder, int replicas, Consumer<KvNode.Builder> settings) {
    return start(folder, replicas, false, settings);
  }

  /**
   * Starts a new cluster in an empty folder with {@code seeds} and {@code replicas}, and waits
   * until all nodes vote. More nodes than {@code replicas} allows are named by hand.
   */
  static LocalCluster startWithSeeds(Path folder, int replicas, Consumer<KvNode.Builder> settings) {
    return start(folder, replicas, replicas <= MAX_REPLICAS, settings);
  }

  private static LocalCluster start(
      Path folder, int replicas, boolean hasSeeds, Consumer<KvNode.Builder> settings) {
    if (replicas < 1) {
      throw new IllegalArgumentException("replicas is " + replicas + "; it must be positive");
    }
    for (int attempt = 1; ; attempt++) {
      LocalCluster cluster =
          new LocalCluster(
              hasSeeds && attempt > 1 ? folder.resolve("attempt" + attempt) : folder,
              replicas,
              hasSeeds,
              settings);
      try {
        cluster.ports.addAll(FreePorts.choose(replicas));
        cluster.startAll();
        return cluster;
      } catch (AddressInUseException e) {
        // Another process took a port between choosing it and listening on it.
        cluster.close();
        if (attempt == START_ATTEMPTS) {
          throw e;
        }
      } catch (Throwable e) {
        cluster.close();
        throw e;
      }
    }
  }

  /**
   * Starts the nodes of an earlier cluster on their old directories. The ports must be those of
   * that cluster, because the addresses are in the logs.
   *
   * @param ports the result of {@link #ports} of the earlier cluster
   * @throws AddressInUseException if a port was taken meanwhile; no node runs then
   */
  public static LocalCluster reopen(
      Path folder, List<Integer> ports, Consumer<KvNode.Builder> settings) {
    LocalCluster cluster = new LocalCluster(folder, ports.size(), false, settings);
    cluster.ports.addAll(ports);
    try {
      cluster.startAll();
      return cluster;
    } catch (Throwable e) {
      cluster.close();
      throw e;
    }
  }

  /** Returns the names of all nodes, running or not. */
  public List<String> ids() {
    List<String> ids = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      ids.add("n" + i);
    }
    return ids;
  }

  /** Returns the running nodes, sorted by name. */
  public List<KvNode> running() {
    synchronized (nodes) {
      return List.copyOf(nodes.values());
    }
  }

  /** Returns the running node with this name. */
  public KvNode node(String id) {
    KvNode node = find(id);
    if (node == null) {
      throw new IllegalStateException("replica " + id + " is not running");
    }
    return node;
  }

  /** Returns the directory of a node. */
  public Path directory(String id) {
    return folder.resolve(id);
  }

  /** Returns the address a node listens on when it runs, {@code host:port}. */
  public String address(String id) {
    return address(ids().indexOf(id));
  }

  /** Returns the ports the nodes listen on, in the order of their names. */
  public List<Integer> ports() {
    return List.copyOf(ports);
  }

  /**
   * Returns the node that leads and is ready. If two nodes consider themselves the leader, returns
   * the more advanced node.
   */
  public Optional<KvNode> leader() {
    return running().stream()
        .filter(KvNode::isLeader)
        .max((a, b) -> a.appliedPosition().compareTo(b.appliedPosition()));
  }

  /** Waits until a node leads and is ready. */
  public KvNode awaitLeader() {
    return await("a leader", this::leader);
  }

  /** Waits until a majority accepts writes through any node, and returns the store. */
  public ReplicatedKv awaitKv() {
    return awaitLeader().kv();
  }

  /** Waits for a leader, and returns a running node that does not lead. */
  public KvNode awaitFollower() {
    return await(
        "a follower",
        () -> {
          Optional<KvNode> leader = leader();
          return running().stream()
              .filter(node -> leader.isPresent() && !node.isLeader())
              .filter(node -> node.leader().equals(leader.map(KvNode::id)))
              .findFirst();
        });
  }

  /**
   * Waits until every running replica has applied all entries that the most advanced replica has
   * applied at the time of the call.
   */
  public void awaitConverged() {
    long index = running().stream().mapToLong(n -> n.appliedPosition().index()).max().orElse(-1);
    for (KvNode node : running()) {
      node.awaitApplied(index, Duration.ofNanos(PATIENCE_NANOS));
    }
  }

  /** Starts a stopped node on its directory as it is. */
  public KvNode start(String id) {
    if (find(id) != null) {
      throw new IllegalStateException("replica " + id + " is already running");
    }
    return start(id, described(id));
  }

  /* The settings are the caller's code, so only the caller's thread runs them. */
  private void startAll() {
    List<Runnable> starts = new ArrayList<>();
    for (String id : ids()) {
      KvNode.Builder builder = described(id);
      if (hasSeeds && running().isEmpty()) {
        builder.init(); // spares the seconds in which empty seeds listen for an existing cluster
        start(id, builder);
      } else {
        starts.add(() -> start(id, builder));
      }
    }
    Together.run(starts, AddressInUseException.class::isInstance);
    if (hasSeeds && size > 1) {
      await("all nodes to vote", () -> leader().filter(this::hasAllVoters));
      awaitConverged();
    }
  }

  private boolean hasAllVoters(KvNode leader) {
    return leader.members().values().stream()
                .filter(
                    member -> member.role() == GroupMember.Role.VOTER && member.trouble().isEmpty())
                .count()
            == size
        && running().stream().allMatch(node -> node.ready().isYes());
  }

  private KvNode.Builder described(String id) {
    KvNode.Builder builder =
        KvNode.builder()
            .dataDir(directory(id))
            .peer(id, address(id))
            .electionTimeout(Duration.ofMillis(300), Duration.ofMillis(600));
    if (hasSeeds) {
      builder
          .seeds(ids().stream().map(this::address).collect(Collectors.joining(",")))
          .replicas(size);
    } else {
      builder.group(group()).founding(true); // a test may start only a majority
    }
    settings.accept(builder);
    return builder;
  }

  private KvNode start(String id, KvNode.Builder builder) {
    if (ids().size() == 1 && !Files.exists(directory(id))) {
      builder.init(); // avoids the wait for a call from an existing group
    }
    KvNode node = builder.start();
    synchronized (nodes) {
      nodes.put(id, node);
    }
    return node;
  }

  /** Closes a node. */
  public void stop(String id) {
    StackReserve.checkStep();
    KvNode node = node(id);
    synchronized (nodes) {
      nodes.remove(id);
    }
    try {
      node.close();
    } catch (StackOverflowError e) { // the node is still running
      synchronized (nodes) {
        nodes.put(id, node);
      }
      throw e;
    }
  }

  /** Closes a node and starts it again. */
  public KvNode restart(String id) {
    stop(id);
    return start(id);
  }

  /** Returns the list {@code n1=host:port,...} of all nodes. */
  public String group() {
    StringBuilder group = new StringBuilder();
    for (int i = 0; i < size; i++) {
      group.append(i == 0 ? "" : ",").append(ids().get(i)).append('=').append(address(i));
    }
    return group.toString();
  }

  /** Closes every running node, all at once. The folder stays. */
  @Override
  public void close() {
    List<Runnable> stops = new ArrayList<>();
    for (KvNode node : running()) {
      stops.add(() -> stop(node.id()));
    }
    Together.run(stops, failure -> true);
  }

  private @Nullable KvNode find(String id) {
    synchronized (nodes) {
      return nodes.get(id);
    }
  }

  private String address(int i) {
    return "127.0.0.1:" + ports.get(i);
  }

  private <T> T await(String what, Supplier<Optional<T>> poll) {
    long end = System.nanoTime() + PATIENCE_NANOS;
    while (System.nanoTime() - end < 0) {
      Optional<T> found = poll.get();
      if (found.isPresent()) {
        return found.get();
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IllegalStateException("timed out after a minute waiting for " + what);
  }
}
