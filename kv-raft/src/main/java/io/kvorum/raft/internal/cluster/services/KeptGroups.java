// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.raft.internal.backup.Archivable;
import io.kvorum.raft.internal.backup.Backups;
import io.kvorum.raft.internal.backup.ClusterGroups;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.cluster.ClusterMonitor;
import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/** All groups of the cluster, as one backup on this node sees them. Thread-safe. */
final class KeptGroups implements ClusterGroups {

  private final Supplier<Map<String, Backups>> replicas;
  private final Set<String> hosted;
  private final Sharding sharding;
  private final ClusterMonitor monitor;
  private final Duration timeout;

  /* A ConcurrentHashMap must not compute for as long as a dial. */
  private final Map<String, Archivable> remote = new ConcurrentSkipListMap<>();

  /**
   * @param replicas as {@link BackupKeeper.Host#replicas}
   * @param hosted a view of the names of the node's additional groups
   * @param timeout of calls
   */
  KeptGroups(
      Supplier<Map<String, Backups>> replicas,
      Set<String> hosted,
      Sharding sharding,
      ClusterMonitor monitor,
      Duration timeout) {
    this.replicas = replicas;
    this.hosted = hosted;
    this.sharding = sharding;
    this.monitor = monitor;
    this.timeout = timeout;
  }

  @Override
  public Census census() {
    ClusterView view = monitor.poll();
    Optional<RouteTable> routes = sharding.appliedRoutes();
    Set<String> routed = Set.copyOf(routes.map(RouteTable::additionalGroups).orElse(List.of()));
    Set<String> apart = new TreeSet<>(view.begunGroups());
    apart.addAll(monitor.groupsOfSilentNodes(view));
    Set<String> omitted = new TreeSet<>();
    routes.ifPresent(table -> omitted.addAll(table.notes().retired()));
    apart.stream().filter(view::isAmbiguous).forEach(omitted::add);
    apart.removeIf(name -> omitted.contains(name) || routed.contains(name));
    return new Census(routed, apart, omitted, view.isComplete());
  }

  @Override
  public Set<String> known() {
    Set<String> names = new TreeSet<>(hosted);
    names.addAll(sharding.knownGroups());
    names.addAll(sharding.knownPlacement().groups().keySet());
    return names;
  }

  @Override
  public Set<String> hosted() {
    return hosted;
  }

  @Override
  public Archivable get(String name) {
    Backups own = replicas.get().get(name);
    return own != null ? own : remote.computeIfAbsent(name, sharding::remoteLog);
  }

  @Override
  public Duration timeout() {
    return timeout;
  }

  @Override
  public RestorePoint restorePoint(Set<String> apart, Deadline deadline) {
    return sharding.restorePoint(apart, deadline);
  }
}
