// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.load;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A cluster of Kvorum in this JVM, called at its leader. */
public final class KvorumTarget extends KvTarget {

  // KvNode's default. LocalCluster's is shorter, and two busy cores must not cause elections.
  private static final Duration ELECTION_MIN = Duration.ofMillis(600);
  private static final Duration ELECTION_MAX = Duration.ofMillis(1_100);

  private final SyncMode mode;
  private final int replicas;
  private final LocalCluster cluster;
  private volatile ReplicatedKv kv;
  private volatile ReplicatedKv followerKv;

  private KvorumTarget(SyncMode mode, int replicas, LocalCluster cluster) {
    this.mode = mode;
    this.replicas = replicas;
    this.cluster = cluster;
    this.kv = cluster.awaitLeader().kv();
    this.followerKv = replicas > 1 ? cluster.awaitFollower().kv() : kv;
  }

  /** Starts a cluster; all its directories are in the folder. */
  public static KvorumTarget start(Path folder, int replicas, SyncMode mode) {
    return start(folder, replicas, mode, builder -> {});
  }

  /** Starts a cluster with more settings. */
  public static KvorumTarget start(
      Path folder, int replicas, SyncMode mode, Consumer<KvNode.Builder> settings) {
    LocalCluster cluster =
        LocalCluster.start(
            folder,
            replicas,
            builder ->
                settings.accept(
                    builder.fsmSyncMode(mode).electionTimeout(ELECTION_MIN, ELECTION_MAX)));
    try {
      return new KvorumTarget(mode, replicas, cluster);
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  @Override
  public Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("version", version());
    settings.put("replicas", replicas + " in one JVM, asked at the leader");
    settings.put("durability", "Raft log fsynced; FSM_SYNC_MODE " + mode.text());
    settings.put("other settings", "defaults of KvNode; reads by lease in the driver's thread");
    return settings;
  }

  /** All replicas. */
  public List<KvNode> nodes() {
    return cluster.running();
  }

  /** All replicas, the leader first. */
  public List<KvNode> leaderFirst() {
    KvNode leader = cluster.awaitLeader();
    List<KvNode> nodes = new ArrayList<>(cluster.running());
    nodes.remove(leader);
    nodes.add(0, leader);
    return nodes;
  }

  @Override
  public void beforeRound() {
    kv = cluster.awaitLeader().kv();
    followerKv = replicas > 1 ? cluster.awaitFollower().kv() : kv;
  }

  @Override
  protected ReplicatedKv kv() {
    return kv;
  }

  @Override
  protected ReplicatedKv followerKv() {
    return followerKv;
  }

  @Override
  public void close() {
    closeLease();
    cluster.close();
  }
}
