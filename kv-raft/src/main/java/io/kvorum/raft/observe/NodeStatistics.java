// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The statistics of one replica and its group, read at one moment. Counts begin at the start of the
 * replica. Sizes are in bytes.
 *
 * @param replica its id
 * @param cluster the name of the cluster
 * @param certificateEnd when the certificate of this replica expires; empty without TLS
 * @param oldestSnapshot of all that any process has open in the group
 * @param erasedBefore as {@link io.kvorum.raft.ClusterStatus#erasedBefore}, for this group
 */
public record NodeStatistics(
    String replica,
    String cluster,
    Raft raft,
    InFlight inFlight,
    Transactions transactions,
    Watches watches,
    Memory memory,
    Disk disk,
    Optional<Instant> certificateEnd,
    Optional<Snapshot> oldestSnapshot,
    Instant erasedBefore) {

  /**
   * The group as this replica sees it.
   *
   * @param leader the id of the leader; empty while none is known
   * @param isLeader whether this replica leads and accepts writes
   * @param elections the elections of the group since it was founded, failed elections included:
   *     Raft's term
   * @param leaderChanges how often this replica has found a leader
   * @param lastIndex of the last entry in this replica's log
   * @param appliedIndex of the last entry in this replica's store
   * @param behind the number of committed entries that each member lacks, as far as this replica
   *     knows; for itself, the entries that it has not applied
   */
  public record Raft(
      Optional<String> leader,
      boolean isLeader,
      long elections,
      long leaderChanges,
      long lastIndex,
      long appliedIndex,
      SortedMap<String, Long> behind) {}

  /** The unfinished writes that were submitted to this replica, and their limits. */
  public record InFlight(int writes, int maxWrites, long bytes, long maxBytes) {}

  /**
   * The transactions that ran on this replica.
   *
   * @param conflicts attempts that were not committed because of a conflicting write
   * @param retries attempts that followed such a conflict
   */
  public record Transactions(long conflicts, long retries) {}

  /**
   * The watches that are open on this replica.
   *
   * @param slowest the age of the oldest commit that a watch has not delivered yet; zero if all are
   *     up to date
   */
  public record Watches(int open, Duration slowest) {}

  /**
   * The memory budget of this replica, and its use. Your own objects are not counted.
   *
   * @param budget the whole budget
   * @param store native memory of the replicated stores, which all groups of the node share
   * @param maxStore the part of the budget for the replicated stores
   * @param localStore native memory of the node-local store
   * @param maxLocalStore the part of the budget for the node-local store
   */
  public record Memory(
      long budget, long store, long maxStore, long localStore, long maxLocalStore) {}

  /**
   * The files of this replica, and the free space of its disk.
   *
   * @param log files of the Raft log
   * @param checkpoints files of the checkpoints; many of them are shared with the store, and take
   *     no room of their own
   * @param store files of the replicated store; in the first group of a node also the files of
   *     large values, which all its groups share
   * @param free the free space
   * @param reserve the free space below which writes are refused
   */
  public record Disk(long log, long checkpoints, long store, long free, long reserve) {}

  /**
   * An open {@link io.kvorum.api.KvSnapshot}.
   *
   * @param holder the host and id of its process, as that process reports them
   * @param open the time since it was opened
   * @since 0.11
   */
  public record Snapshot(long timestamp, String holder, Duration open) {}
}
