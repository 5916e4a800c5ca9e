// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * A replica whose metrics are read. It belongs to the first group of a node, or to an additional
 * group.
 *
 * @param cluster empty unless this replica runs the placement loop
 * @param steps of the placement loop, by kind; none for an additional group
 */
record Measured(
    Supplier<ReplicatedKv> kv,
    Supplier<NodeStatistics> statistics,
    Supplier<HealthAnswer> live,
    Supplier<HealthAnswer> ready,
    Supplier<Optional<Duration>> backupAge,
    Supplier<Optional<BackupStatus>> backupStatus,
    IntSupplier lockWaiters,
    Supplier<Map<String, Long>> lostLeases,
    Consumer<TimeObserver> add,
    Consumer<TimeObserver> remove,
    Supplier<Optional<ClusterStatus>> cluster,
    Supplier<Map<String, Long>> steps) {

  static Measured of(KvNode node) {
    return new Measured(
        node::kv,
        node::statistics,
        node::live,
        node::ready,
        node::backupAge,
        node::backupStatus,
        node::lockWaiters,
        node::lostLeases,
        node::addTimeObserver,
        node::removeTimeObserver,
        node.cluster()::lastStatus,
        node.cluster()::steps);
  }

  static Measured of(KvGroup group) {
    return new Measured(
        group::kv,
        group::statistics,
        group::live,
        group::ready,
        group::backupAge,
        Optional::empty,
        group::lockWaiters,
        group::lostLeases,
        group::addTimeObserver,
        group::removeTimeObserver,
        Optional::empty,
        Map::of);
  }
}
