// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.demo;

import io.kvorum.api.KvException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.cli.replica.ReplicaAddress;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.process.ReplicaProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The replicas of a demo: the last replica runs in this process, and each other replica in a
 * process of its own. Used by one thread at a time.
 */
final class Group implements AutoCloseable {

  private static final Duration LEADER = Duration.ofSeconds(30);
  private static final Duration TRANSFER = Duration.ofSeconds(10);
  private static final Duration CHANGE = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 10;

  private final KvNode embedded;
  private final Map<String, ReplicaAddress> specs;
  private final ConcurrentMap<String, ReplicaProcess> children;

  private Group(
      KvNode embedded,
      Map<String, ReplicaAddress> specs,
      ConcurrentMap<String, ReplicaProcess> children) {
    this.embedded = embedded;
    this.specs = specs;
    this.children = children;
  }

  /** Starts all replicas on free loopback ports; returns when they run. */
  static Group start(int replicas, Path folder, SyncMode syncMode) {
    Map<String, ReplicaAddress> specs = specs(replicas, folder, syncMode);
    ConcurrentMap<String, ReplicaProcess> children = new ConcurrentHashMap<>();
    KvNode embedded = null;
    try {
      for (ReplicaAddress spec : specs.values()) {
        if (!spec.id().equals(embeddedId(replicas))) {
          children.put(spec.id(), ReplicaProcess.start(spec.process()));
        }
      }
      ReplicaAddress own = spec(specs, embeddedId(replicas));
      embedded =
          KvNode.builder()
              .dataDir(own.data())
              .peer(own.id(), own.address())
              .group(own.group())
              .storeOptions(StoreOptions.defaults())
              .fsmSyncMode(syncMode)
              .start();
      for (ReplicaProcess child : children.values()) {
        child.awaitReady();
      }
      return new Group(embedded, specs, children);
    } catch (RuntimeException e) {
      children.values().forEach(ReplicaProcess::kill);
      if (embedded != null) {
        embedded.close();
      }
      throw e;
    }
  }

  /**
   * The name of the replica in this process, in a group that begins with this number of replicas.
   */
  static String embeddedId(int replicas) {
    return "n" + replicas;
  }

  /** The replica in this process. */
  KvNode embedded() {
    return embedded;
  }

  /** All members that there were at the start, as {@code KvGroups.add} takes them. */
  String members() {
    return spec(specs, embedded.id()).group();
  }

  /** The replicas in processes of their own. */
  List<ReplicaProcess> children() {
    return List.copyOf(children.values());
  }

  /** The names of all members, in order. */
  List<String> ids() {
    return Stream.concat(Stream.of(embedded.id()), children.keySet().stream()).sorted().toList();
  }

  /** Waits for a leader. */
  String awaitLeader() {
    return embedded.awaitLeader(LEADER);
  }

  /** Makes a replica the leader, if it is not. */
  void moveLeadershipTo(String id) {
    long deadline = System.nanoTime() + LEADER.toNanos();
    while (!awaitLeader().equals(id)) {
      try {
        embedded.transferLeadership(id, TRANSFER);
      } catch (KvException e) {
        // A follower that has just started lags briefly, and cannot take over yet: ask again.
        if (System.nanoTime() - deadline > 0) {
          throw new DemoFailedException("the leadership transfer failed: " + e.getMessage(), e);
        }
        pause();
      }
    }
  }

  /** Starts one more replica, which joins the group; does not wait for it. */
  ReplicaProcess add() {
    ReplicaAddress own = spec(specs, embedded.id());
    String id = "n" + (specs.size() + 1);
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    ReplicaAddress added =
        new ReplicaAddress(id, address, own.address(), true, own.folder(), own.syncMode());
    specs.put(id, added);
    ReplicaProcess child = ReplicaProcess.start(added.process());
    children.put(id, child);
    return child;
  }

  /** Waits until a replica that was added has the data and votes. */
  void awaitMember(ReplicaProcess added) {
    added.awaitReady();
    embedded.addMember(added.id(), spec(specs, added.id()).address(), CHANGE);
  }

  /** Removes a child from the group, and ends its process. */
  void remove(String id) {
    embedded.removeMember(id, CHANGE);
    child(id).close();
    children.remove(id);
  }

  /** Kills a child as {@code kill -9} does. */
  void kill(String id) {
    child(id).kill();
  }

  /** Starts a killed child again, on its old folder and port; does not wait for it. */
  ReplicaProcess restart(String id) {
    ReplicaProcess child = ReplicaProcess.start(spec(specs, id).process());
    children.put(id, child);
    return child;
  }

  @Override
  public void close() {
    children().forEach(ReplicaProcess::close);
    embedded.close();
  }

  private ReplicaProcess child(String id) {
    ReplicaProcess child = children.get(id);
    if (child == null) {
      throw new IllegalArgumentException(
          "internal error: there is no child process for replica " + id);
    }
    return child;
  }

  static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DemoFailedException("interrupted", e);
    }
  }

  private static ReplicaAddress spec(Map<String, ReplicaAddress> specs, String id) {
    ReplicaAddress spec = specs.get(id);
    if (spec == null) {
      throw new IllegalArgumentException("there is no replica " + id);
    }
    return spec;
  }

  private static Map<String, ReplicaAddress> specs(int replicas, Path folder, SyncMode syncMode) {
    List<Integer> ports = FreePorts.choose(replicas);
    List<String> addresses = ports.stream().map(port -> "127.0.0.1:" + port).toList();
    String group =
        IntStream.range(0, replicas)
            .mapToObj(i -> "n" + (i + 1) + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    Map<String, ReplicaAddress> specs = new LinkedHashMap<>();
    for (int i = 0; i < replicas; i++) {
      String id = "n" + (i + 1);
      specs.put(id, new ReplicaAddress(id, addresses.get(i), group, false, folder, syncMode));
    }
    return specs;
  }
}
