// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.group.maintenance.SnapshotHolds;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.watch.Watches;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Reads the statistics of a replica from its components. Thread-safe. */
public final class Statistics {

  private final String cluster;
  private final RaftGroup server;
  private final AppliedWaiters applied;
  private final WritePipeline pipeline;
  private final Watches watches;
  private final SnapshotHolds holds;
  private final Counts counts;
  private final Supplier<NodeStatistics.Memory> memory;
  private final DiskUse disk;
  private final LongSupplier erasedTs;
  private final Supplier<Optional<Instant>> certificateEnd;

  /**
   * @param cluster its name
   * @param certificateEnd when the certificate in use ends; empty without one
   */
  public Statistics(
      String cluster,
      RaftGroup server,
      AppliedWaiters applied,
      WritePipeline pipeline,
      Watches watches,
      SnapshotHolds holds,
      Counts counts,
      Supplier<NodeStatistics.Memory> memory,
      DiskUse disk,
      Supplier<Optional<Instant>> certificateEnd,
      LongSupplier erasedTs) {
    this.erasedTs = erasedTs;
    this.cluster = cluster;
    this.server = server;
    this.applied = applied;
    this.pipeline = pipeline;
    this.watches = watches;
    this.holds = holds;
    this.counts = counts;
    this.memory = memory;
    this.disk = disk;
    this.certificateEnd = certificateEnd;
  }

  /** All statistics, as they are now. */
  public NodeStatistics now() {
    return new NodeStatistics(
        server.self(),
        cluster,
        raft(),
        pipeline.inFlight(),
        counts.transactions(),
        watches.now(),
        memory.get(),
        disk.now(),
        certificateEnd.get(),
        holds.oldest(),
        Instant.ofEpochMilli(LogTime.millisOf(erasedTs.getAsLong())));
  }

  private NodeStatistics.Raft raft() {
    long appliedIndex = applied.applied().index();
    SortedMap<String, Long> commits = server.commits();
    long highest = Collections.max(commits.values());
    SortedMap<String, Long> behind = new TreeMap<>();
    commits.forEach((member, index) -> behind.put(member, highest - index));
    behind.put(server.self(), Math.max(0, highest - appliedIndex));
    return new NodeStatistics.Raft(
        server.leader(),
        server.isReadyLeader(),
        server.term(),
        counts.leaders(),
        server.lastIndex(),
        appliedIndex,
        Collections.unmodifiableSortedMap(behind));
  }
}
