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

/**
 * A replica whose metrics are read. It belongs to the first group of a node, or to an additional
 * group.
 */
interface Measured {

  NodeStatistics statistics();

  HealthAnswer live();

  HealthAnswer ready();

  Optional<Duration> backupAge();

  Optional<BackupStatus> backupStatus();

  int lockWaiters();

  Map<String, Long> lostLeases();

  ReplicatedKv kv();

  void add(TimeObserver observer);

  void remove(TimeObserver observer);

  /** Empty unless this replica runs the placement loop. */
  default Optional<ClusterStatus> cluster() {
    return Optional.empty();
  }

  /** The steps of the placement loop by kind; none for an additional group. */
  default Map<String, Long> steps() {
    return Map.of();
  }

  static Measured of(KvNode node) {
    return new Measured() {
      @Override
      public Map<String, Long> steps() {
        return node.cluster().steps();
      }

      @Override
      public Optional<ClusterStatus> cluster() {
        return node.cluster().lastStatus();
      }

      @Override
      public NodeStatistics statistics() {
        return node.statistics();
      }

      @Override
      public HealthAnswer live() {
        return node.live();
      }

      @Override
      public HealthAnswer ready() {
        return node.ready();
      }

      @Override
      public Optional<Duration> backupAge() {
        return node.backupAge();
      }

      @Override
      public Optional<BackupStatus> backupStatus() {
        return node.backupStatus();
      }

      @Override
      public int lockWaiters() {
        return node.lockWaiters();
      }

      @Override
      public Map<String, Long> lostLeases() {
        return node.lostLeases();
      }

      @Override
      public ReplicatedKv kv() {
        return node.kv();
      }

      @Override
      public void add(TimeObserver observer) {
        node.addTimeObserver(observer);
      }

      @Override
      public void remove(TimeObserver observer) {
        node.removeTimeObserver(observer);
      }
    };
  }

  static Measured of(KvGroup group) {
    return new Measured() {
      @Override
      public NodeStatistics statistics() {
        return group.statistics();
      }

      @Override
      public HealthAnswer live() {
        return group.live();
      }

      @Override
      public HealthAnswer ready() {
        return group.ready();
      }

      @Override
      public Optional<Duration> backupAge() {
        return group.backupAge();
      }

      @Override
      public Optional<BackupStatus> backupStatus() {
        return group.backupStatus();
      }

      @Override
      public int lockWaiters() {
        return group.lockWaiters();
      }

      @Override
      public Map<String, Long> lostLeases() {
        return group.lostLeases();
      }

      @Override
      public ReplicatedKv kv() {
        return group.kv();
      }

      @Override
      public void add(TimeObserver observer) {
        group.addTimeObserver(observer);
      }

      @Override
      public void remove(TimeObserver observer) {
        group.removeTimeObserver(observer);
      }
    };
  }
}
