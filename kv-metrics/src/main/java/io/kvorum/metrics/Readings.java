// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.KvException;
import io.kvorum.api.internal.DiskReads;
import io.kvorum.api.internal.ReadCounts;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.Mutex;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.NodeStatistics;
import io.micrometer.core.instrument.Tags;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of a replica for many gauges: read once for all gauges that a registry asks for at
 * the same time. Thread-safe.
 */
final class Readings {

  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Measured replica;
  private final Mutex mutex = new Mutex();

  // Guarded by mutex.
  private NodeStatistics newest;
  private Map<String, Long> lostLeases;
  private Map<ReadCounts.Way, Long> reads = Map.of();
  private long delayedNanos;
  private DiskReads diskReads = DiskReads.NONE;
  private long readAt;
  private boolean closed;

  Readings(Measured replica) {
    this.replica = replica;
    this.newest = replica.statistics();
    this.lostLeases = replica.lostLeases();
    countReads();
    this.readAt = System.nanoTime();
  }

  Tags tags() {
    return Tags.of("replica", newest().replica(), "group", newest().cluster());
  }

  /** The newest statistics; after the replica was closed, its last statistics. */
  NodeStatistics newest() {
    try (var held = mutex.hold()) {
      if (!closed && System.nanoTime() - readAt > FRESH_NANOS) {
        try {
          newest = replica.statistics();
          lostLeases = replica.lostLeases();
          countReads();
          readAt = System.nanoTime();
        } catch (KvException e) {
          closed = true;
        }
      }
      return newest;
    }
  }

  /** The lost leases by reason, as recent as {@link #newest}. */
  Map<String, Long> lostLeases() {
    try (var held = mutex.hold()) {
      NodeStatistics unused = newest();
      return lostLeases;
    }
  }

  private void countReads() {
    try (var held = mutex.hold()) {
      StoreInternals counts = StoreInternals.of(replica.kv());
      reads =
          Stream.of(ReadCounts.Way.values()).collect(Collectors.toMap(way -> way, counts::reads));
      delayedNanos = counts.delayedByHoldersNanos();
      diskReads = counts.diskReads();
    }
  }

  /** As recent as {@link #newest}. */
  DiskReads diskReads() {
    try (var held = mutex.hold()) {
      NodeStatistics unused = newest();
      return diskReads;
    }
  }

  /** The reads that were confirmed in one way, as recent as {@link #newest}. */
  long reads(ReadCounts.Way way) {
    try (var held = mutex.hold()) {
      NodeStatistics unused = newest();
      return reads.getOrDefault(way, 0L);
    }
  }

  /** For how long holders of read leases have delayed writes, as recent as {@link #newest}. */
  double delayedSeconds() {
    try (var held = mutex.hold()) {
      NodeStatistics unused = newest();
      return delayedNanos / 1e9;
    }
  }

  /** One number; NaN once the replica is closed. */
  Supplier<Number> number(Function<NodeStatistics, ? extends @Nullable Number> part) {
    return () -> {
      Number value = part.apply(newest());
      return value == null || isClosed() ? Double.NaN : value;
    };
  }

  private boolean isClosed() {
    try (var held = mutex.hold()) {
      return closed;
    }
  }

  /** The age of the backup in seconds; NaN if the replica takes no backups. */
  Supplier<Number> backupAge() {
    return number(any -> replica.backupAge().map(age -> age.toMillis() / 1e3).orElse(Double.NaN));
  }

  /** NaN if the replica takes no part in continuous backups, or does not know the number. */
  Supplier<Number> backups(Function<BackupStatus, Optional<? extends Number>> part) {
    return number(any -> replica.backupStatus().flatMap(part).orElse(null));
  }

  Supplier<Number> lockWaiters() {
    return number(any -> replica.lockWaiters());
  }

  /** NaN unless the replica runs the placement loop. */
  Supplier<Number> cluster(Function<ClusterStatus, Long> count) {
    return number(any -> replica.cluster().map(count).orElse(null));
  }

  /** The steps of the placement loop, by kind. */
  Map<String, Long> steps() {
    return replica.steps();
  }

  /** A health check as a number: 1 for yes. */
  Supplier<Number> answer(Function<Measured, HealthAnswer> question) {
    return () -> question.apply(replica).isYes() ? 1 : 0;
  }
}
