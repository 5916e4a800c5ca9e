// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.raft.internal.backup.BackupSource;
import io.kvorum.raft.internal.backup.LogSource;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.cluster.ClusterMonitor;
import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;

/** All groups of the cluster, as one backup on this node sees them. Thread-safe. */
final class KeptGroups implements BackupKeeper.Host {

  private final BackupSource first;
  private final Replicas replicas;
  private final Function<String, Optional<HostedReplica>> answering;
  private final Sharding sharding;
  private final ClusterMonitor monitor;

  /* A ConcurrentHashMap must not compute for as long as a dial. */
  private final Map<String, LogSource> remote = new ConcurrentSkipListMap<>();

  /**
   * @param answering the replica of an additional group, if it can answer
   */
  KeptGroups(
      BackupSource first,
      Replicas replicas,
      Function<String, Optional<HostedReplica>> answering,
      Sharding sharding,
      ClusterMonitor monitor) {
    this.first = first;
    this.replicas = replicas;
    this.answering = answering;
    this.sharding = sharding;
    this.monitor = monitor;
  }

  @Override
  public Census census() {
    ClusterView view = monitor.poll();
    Optional<RouteTable> routes = sharding.appliedRoutes();
    Set<String> routed = Set.copyOf(routes.map(RouteTable::additionalGroups).orElse(List.of()));
    Set<String> apart = new TreeSet<>(view.begunGroups());
    Set<String> omitted = new TreeSet<>();
    routes.ifPresent(table -> omitted.addAll(table.notes().retired()));
    apart.stream().filter(view::isAmbiguous).forEach(omitted::add);
    apart.removeIf(name -> omitted.contains(name) || routed.contains(name));
    return new Census(routed, apart, omitted, view.isComplete());
  }

  @Override
  public Set<String> known() {
    Set<String> names = new TreeSet<>(hosted());
    names.addAll(sharding.knownGroups());
    names.addAll(sharding.knownPlacement().groups().keySet());
    return names;
  }

  @Override
  public Set<String> hosted() {
    return replicas.additional().keySet();
  }

  @Override
  public LogSource get(String name) {
    BackupSource own = replicas().get(name);
    return own != null ? own : remote.computeIfAbsent(name, sharding::remoteLog);
  }

  @Override
  public Map<String, BackupSource> replicas() {
    Map<String, BackupSource> all = new TreeMap<>(Map.of(RestorePoint.FIRST, first));
    for (String name : hosted()) {
      answering.apply(name).ifPresent(own -> all.put(name, ReplicaAdmin.of(own).backups()));
    }
    return all;
  }

  @Override
  public Optional<CheckpointExport.Source> ownCheckpoint(String name) {
    return Optional.ofNullable(replicas().get(name)).map(LogSource::open);
  }

  @Override
  public boolean hasRoutedGroups() {
    return !sharding.knownGroups().isEmpty();
  }

  @Override
  public void fail(StoreFailedException reason) {
    replicas.first().state().fail(reason);
  }

  @Override
  public Duration timeout() {
    return replicas.first().context().settings().requestTimeout();
  }

  @Override
  public RestorePoint restorePoint(Set<String> apart, Deadline deadline) {
    return sharding.restorePoint(apart, deadline);
  }
}
