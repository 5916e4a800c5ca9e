// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.fsm.checkpoint.CheckpointSchedule;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.client.group.WriteLimits;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.NodeListener;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings that all groups of a node share. {@link GroupSettings} has the others.
 *
 * @param checkpoints how much of the log lies between two checkpoints
 * @param diskReserveBytes what must be left on the disk for a write to be taken
 * @param retention how long old versions can be read, if this replica leads
 * @param eraseWithin how long deleted data may stay in files, if this replica leads
 * @param freeBytes tells what is left on the disk of the data directory
 * @param sessionTimeToLive how long a session of the node lives without a sign of life
 * @param uploadTimeToLive how long a value that is written in parts lives without progress
 * @param epochMillis this host's clock
 * @param skipped by how much a test has moved the clock
 * @param manualRemovals null outside a test group
 * @param scheduler serves the start; the node opens its own scheduler from this one
 * @param environment Raft, the network and the stores
 * @param listener of the user; null: none
 * @param addresses the user's code that tells where a member is reached, by name; null when the
 *     names in the settings are enough
 * @param replicas how many voters each group is to have; 0: the operator changes the members
 * @param heldLevel the feature level above which the cluster does not rise by itself; null: none
 * @param localReads whether its replicas take read leases
 * @param route stands around the node's ways into the log, to put faults into it
 */
public record NodeSettings(
    PeerAddress self,
    StoreOptions storeOptions,
    Duration requestTimeout,
    Duration electionMin,
    Duration electionMax,
    CheckpointSchedule checkpoints,
    int maxRequests,
    long maxBytes,
    long diskReserveBytes,
    Duration retention,
    Duration eraseWithin,
    LongSupplier freeBytes,
    Duration sessionTimeToLive,
    Duration uploadTimeToLive,
    LongSupplier epochMillis,
    SkippedTime skipped,
    @Nullable ManualRemovals manualRemovals,
    Scheduler scheduler,
    Environment environment,
    UnaryOperator<LeaderRoute> route,
    Startup startup,
    @Nullable NodeListener listener,
    Transport transport,
    @Nullable Function<String, Optional<String>> addresses,
    int replicas,
    @Nullable Integer heldLevel,
    boolean localReads) {

  /** The longest value that fits into a log entry, whatever the store allows. */
  public static final int MAX_VALUE_BYTES = 256 * 1024 * 1024;

  // The defaults of the settings that come in pairs.
  public static final Duration DEFAULT_ELECTION_MIN = Duration.ofMillis(600);
  public static final Duration DEFAULT_ELECTION_MAX = Duration.ofMillis(1100);
  public static final int DEFAULT_WRITES_IN_FLIGHT = 4096;
  public static final long DEFAULT_BYTES_IN_FLIGHT = 64L << 20;

  /** No settings allow a longer log entry. */
  public static final int MAX_ENTRY_BYTES = MAX_VALUE_BYTES + 2 * 1024 * 1024;

  /** A command may be longer than its longest value by so much. */
  public static final int COMMAND_SLACK_BYTES = WriteLimits.COMMAND_SLACK_BYTES;

  /** The size of a file of the log. The log is purged by whole files. */
  public static final int SEGMENT_BYTES = 4 << 20;

  private static final Duration MIN_LINK_TIMEOUT = Duration.ofSeconds(30);

  /** This replica with the address that it listens on. */
  public PeerAddress bound() {
    PeerAddress bind = startup.bind();
    return bind == null ? self : bind;
  }

  /** After this time a request without an answer ends its connection; longer than any call. */
  Duration linkTimeout() {
    Duration link = requestTimeout.multipliedBy(2);
    return link.compareTo(MIN_LINK_TIMEOUT) < 0 ? MIN_LINK_TIMEOUT : link;
  }

  /** For connections that go out. */
  public Network network() {
    return environment.network(transport);
  }

  /** The highest feature level to which this node lets the first group rise by itself. */
  public int allowedLevel() {
    return heldLevel == null ? FeatureLevel.NEWEST : heldLevel;
  }

  /**
   * The fewest voters whose majority is as large as that of a complete group on so many nodes. Two
   * of three voters are enough: both must store a write.
   */
  public int minVoters(int nodes) {
    return Math.max(1, Math.min(replicas, nodes) / 2 * 2);
  }

  /** The same with another id or port. */
  NodeSettings withSelf(PeerAddress other) {
    return new NodeSettings(
        other,
        storeOptions,
        requestTimeout,
        electionMin,
        electionMax,
        checkpoints,
        maxRequests,
        maxBytes,
        diskReserveBytes,
        retention,
        eraseWithin,
        freeBytes,
        sessionTimeToLive,
        uploadTimeToLive,
        epochMillis,
        skipped,
        manualRemovals,
        scheduler,
        environment,
        route,
        startup,
        listener,
        transport,
        addresses,
        replicas,
        heldLevel,
        localReads);
  }
}
