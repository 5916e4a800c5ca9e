// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.KvException;
import io.kvorum.api.internal.DiskReads;
import io.kvorum.api.internal.ReadCounts;
import io.kvorum.api.internal.StoreInternals;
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
  private final Object mutex = new Object();

  // Guarded by mutex.
  private Reading newest;
  private long readAt;
  private boolean closed;

  Readings(Measured replica) {
    this.replica = replica;
    this.newest = read();
    this.readAt = System.nanoTime();
  }

  Tags tags() {
    return Tags.of("replica", newest().replica(), "group", newest().cluster());
  }

  /** The newest statistics; after the replica was closed, its last statistics. */
  NodeStatistics newest() {
    return recent().statistics();
  }

  private Reading recent() {
    synchronized (mutex) {
      if (!closed && System.nanoTime() - readAt > FRESH_NANOS) {
        try {
          newest = read();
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
    return recent().lostLeases();
  }

  private Reading read() {
    NodeStatistics statistics = replica.statistics().get();
    StoreInternals counts = StoreInternals.of(replica.kv().get());
    Map<ReadCounts.Way, Long> reads =
        Stream.of(ReadCounts.Way.values()).collect(Collectors.toMap(way -> way, counts::reads));
    return new Reading(
        statistics,
        replica.lostLeases().get(),
        reads,
        counts.delayedByHoldersNanos(),
        counts.diskReads());
  }

  /** As recent as {@link #newest}. */
  DiskReads diskReads() {
    return recent().diskReads();
  }

  /** The reads that were confirmed in one way, as recent as {@link #newest}. */
  long reads(ReadCounts.Way way) {
    return recent().reads().getOrDefault(way, 0L);
  }

  /** For how long holders of read leases have delayed writes, as recent as {@link #newest}. */
  double delayedSeconds() {
    return recent().delayedNanos() / 1e9;
  }

  /** One number; NaN once the replica is closed. */
  Supplier<Number> number(Function<NodeStatistics, ? extends @Nullable Number> part) {
    return () -> {
      Number value = part.apply(newest());
      return value == null || isClosed() ? Double.NaN : value;
    };
  }

  private boolean isClosed() {
    synchronized (mutex) {
      return closed;
    }
  }

  /** The age of the backup in seconds; NaN if the replica takes no backups. */
  Supplier<Number> backupAge() {
    return number(
        any -> replica.backupAge().get().map(age -> age.toMillis() / 1e3).orElse(Double.NaN));
  }

  /** NaN if the replica takes no part in continuous backups, or does not know the number. */
  Supplier<Number> backups(Function<BackupStatus, Optional<? extends Number>> part) {
    return number(any -> replica.backupStatus().get().flatMap(part).orElse(null));
  }

  Supplier<Number> lockWaiters() {
    return number(any -> replica.lockWaiters().getAsInt());
  }

  /** NaN unless the replica runs the placement loop. */
  Supplier<Number> cluster(Function<ClusterStatus, Long> count) {
    return number(any -> replica.cluster().get().map(count).orElse(null));
  }

  /** The steps of the placement loop, by kind. */
  Map<String, Long> steps() {
    return replica.steps().get();
  }

  /** 1 for a yes, and 0 for a no. */
  Supplier<Number> answer(Function<Measured, Supplier<HealthAnswer>> question) {
    return () -> question.apply(replica).get().isYes() ? 1 : 0;
  }

  private record Reading(
      NodeStatistics statistics,
      Map<String, Long> lostLeases,
      Map<ReadCounts.Way, Long> reads,
      long delayedNanos,
      DiskReads diskReads) {}
}
