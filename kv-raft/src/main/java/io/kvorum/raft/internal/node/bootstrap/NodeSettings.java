// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.bootstrap;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.SkippedTime;
import io.kvorum.fsm.checkpoint.CheckpointSchedule;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.client.WriteLimits;
import io.kvorum.raft.internal.group.log.BoundedTail;
import io.kvorum.raft.internal.group.write.LeaderRoute;
import io.kvorum.raft.internal.group.write.WriteBudget;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.NodeListener;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A description of a replica that has been checked.
 *
 * @param members every replica of the group, this one included
 * @param checkpoints how much of the log lies between two checkpoints
 * @param diskReserveBytes what must be left on the disk for a write to be taken
 * @param retention how long old versions can be read, if this replica leads
 * @param freeBytes tells what is left on the disk of the data directory
 * @param sessionTimeToLive how long a session of the node lives without a sign of life
 * @param uploadTimeToLive how long a value that is written in parts lives without progress
 * @param epochMillis this host's clock
 * @param skipped by how much a test has moved the clock
 * @param scheduler serves the start; the node opens its own scheduler from this one
 * @param environment Raft, the network and the stores
 * @param join addresses of members of a running group that takes this replica in; empty when it is
 *     one from the start
 * @param listener of the user; null: none
 * @param addresses the user's code that tells where a member is reached, by name; null when the
 *     names in the settings are enough
 * @param replicas how many voters each group is to have; 0: the operator changes the members
 * @param heldLevel the feature level above which the cluster does not rise by itself; null: none
 * @param profile what sets the group apart from the others of its node
 * @param route stands around the node's ways into the log, to put faults into it
 */
public record NodeSettings(
    Path dataDir,
    Member self,
    List<Member> members,
    String cluster,
    StoreOptions storeOptions,
    Duration requestTimeout,
    Duration electionMin,
    Duration electionMax,
    CheckpointSchedule checkpoints,
    int maxRequests,
    long maxBytes,
    long diskReserveBytes,
    Duration retention,
    LongSupplier freeBytes,
    Duration sessionTimeToLive,
    Duration uploadTimeToLive,
    LongSupplier epochMillis,
    SkippedTime skipped,
    Scheduler scheduler,
    Environment environment,
    UnaryOperator<LeaderRoute> route,
    List<String> join,
    Bootstrap bootstrap,
    Startup startup,
    @Nullable NodeListener listener,
    Transport transport,
    @Nullable Function<String, Optional<String>> addresses,
    int replicas,
    @Nullable Integer heldLevel,
    GroupProfile profile) {

  /** The longest value that fits into a log entry, whatever the store allows. */
  public static final int MAX_VALUE_BYTES = 256 * 1024 * 1024;

  // The defaults of the settings that come in pairs.
  public static final Duration DEFAULT_ELECTION_MIN = Duration.ofMillis(600);
  public static final Duration DEFAULT_ELECTION_MAX = Duration.ofMillis(1100);
  public static final int DEFAULT_WRITES_IN_FLIGHT = 4096;
  public static final long DEFAULT_BYTES_IN_FLIGHT = 64L << 20;

  /** No settings allow a longer log entry. */
  public static final int MAX_ENTRY_BYTES = MAX_VALUE_BYTES + 2 * 1024 * 1024;

  private static final long MAX_TAIL_ENTRIES = 10_000;
  private static final long TAIL_ROOM_BYTES = 256L * 1024 * 1024;

  /** A command may be longer than its longest value by so much. */
  public static final int COMMAND_SLACK_BYTES = WriteLimits.COMMAND_SLACK_BYTES;

  private static final int ENTRY_SLACK_BYTES = 64 * 1024;

  /** The size of a file of the log. The log is purged by whole files. */
  public static final int SEGMENT_BYTES = 4 << 20;

  private static final int MESSAGE_SLACK_BYTES = 1 << 20;
  private static final Duration MIN_LINK_TIMEOUT = Duration.ofSeconds(30);

  /** This replica with the address that it listens on. */
  public Member bound() {
    Member bind = startup.bind();
    return bind == null ? self : bind;
  }

  /** The longest command: any one value with its key fits, many together may not. */
  public int maxCommandBytes() {
    return profile.entryValueBytes() + COMMAND_SLACK_BYTES;
  }

  /** The bounds of this node's writes to the group. */
  public WriteLimits writeLimits(WriteBudget budget) {
    return new WriteLimits(
        budget,
        maxCommandBytes(),
        storeOptions.maxValueBytes(),
        sessionTimeToLive,
        uploadTimeToLive);
  }

  /** The longest log entry: a command and what Raft writes around it. */
  public int maxEntryBytes() {
    return maxCommandBytes() + ENTRY_SLACK_BYTES;
  }

  /**
   * What of the log stays below a checkpoint: half of what may lie between two of them, and at most
   * 10,000 entries. It spares a replica that was away only briefly the whole copy. More may stay
   * for a replica that is sent a copy, as long as more is left on the disk than the reserve, by
   * what may be written before the next poll.
   *
   * @param directory of the log
   */
  public BoundedTail tail(Path directory) {
    return new BoundedTail(
        directory,
        Math.min(checkpoints.entries() / 2, MAX_TAIL_ENTRIES),
        checkpoints.bytes() / 2,
        () -> freeBytes.getAsLong() - TAIL_ROOM_BYTES >= diskReserveBytes);
  }

  /** The id of the Raft group of a cluster. */
  public static UUID idOf(String cluster) {
    return UUID.nameUUIDFromBytes(cluster.getBytes(StandardCharsets.UTF_8));
  }

  /** The id of the Raft group that the node hosts under a name, beside its first one. */
  public UUID groupId(String name) {
    return groupId(cluster, name);
  }

  /** The id of the Raft group that the nodes of a cluster host under a name. */
  public static UUID groupId(String cluster, String name) {
    return idOf(clusterOf(cluster, name));
  }

  private String clusterOf(String group) {
    return clusterOf(cluster, group);
  }

  /** The name of the cluster as which a further group of a node appears. */
  public static String clusterOf(String node, String group) {
    return node + "/" + group;
  }

  /** The longest message between nodes: an entry, and what is sent with it. */
  public int messageBytes() {
    return maxEntryBytes() + MESSAGE_SLACK_BYTES;
  }

  /** The buffer of the log's writer, in direct memory. It holds a whole entry with its frame. */
  public long logBufferBytes() {
    return (long) maxEntryBytes() + ENTRY_SLACK_BYTES;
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

  /** The address of each of the {@link #members}, by name. */
  public Map<String, String> memberAddresses() {
    Map<String, String> all = new LinkedHashMap<>();
    members.forEach(member -> all.put(member.id(), member.address()));
    return all;
  }

  /** The same with all members of the group that is joined. */
  NodeSettings withMembers(Collection<Member> all) {
    return with(self, List.copyOf(all), join, bootstrap);
  }

  /** The same under another id, before the members are known. */
  NodeSettings withId(String id) {
    Member member = Member.of(id, self.address());
    return with(member, List.of(member), join, bootstrap);
  }

  /** The same for a lone replica that joins the group at these addresses. */
  NodeSettings calledBy(List<String> group) {
    return with(self, members, group, Bootstrap.CALLED);
  }

  /** The highest feature level to which this node lets the first group rise by itself. */
  public int allowedLevel() {
    return heldLevel == null ? FeatureLevel.NEWEST : heldLevel;
  }

  /** Whether the group has members that stay learners: the first one, if replicas are placed. */
  public boolean keepsLearners() {
    return replicas > 0 && profile.name() == null;
  }

  /** Whether these settings fit the first replica of a new or restored group. */
  public boolean mayFound() {
    return members.size() == 1 && (join.isEmpty() || bootstrap == Bootstrap.SEEDS);
  }

  /**
   * The settings of another group that this node hosts. In its directory it looks as if it was the
   * only group of a cluster with a name of its own.
   *
   * @param itsMembers may be empty if the node joins it
   * @param toJoin addresses of nodes of which some have the group; empty: it is a member already
   */
  public NodeSettings ofGroup(
      String name, Path directory, Collection<Member> itsMembers, List<String> toJoin) {
    return new NodeSettings(
        directory,
        self,
        List.copyOf(itsMembers),
        clusterOf(name),
        storeOptions,
        requestTimeout,
        electionMin,
        electionMax,
        checkpoints,
        maxRequests,
        maxBytes,
        diskReserveBytes,
        retention,
        freeBytes,
        sessionTimeToLive,
        uploadTimeToLive,
        epochMillis,
        skipped,
        scheduler,
        environment,
        route,
        toJoin,
        Bootstrap.NAMED,
        startup,
        null,
        transport,
        addresses,
        replicas,
        heldLevel,
        GroupProfile.further(name));
  }

  /** The same with another port for the only member. */
  public NodeSettings withPort(int port) {
    Member member = self.withPort(port);
    return with(member, List.of(member), join, bootstrap);
  }

  private NodeSettings with(Member replica, List<Member> all, List<String> toJoin, Bootstrap how) {
    return new NodeSettings(
        dataDir,
        replica,
        all,
        cluster,
        storeOptions,
        requestTimeout,
        electionMin,
        electionMax,
        checkpoints,
        maxRequests,
        maxBytes,
        diskReserveBytes,
        retention,
        freeBytes,
        sessionTimeToLive,
        uploadTimeToLive,
        epochMillis,
        skipped,
        scheduler,
        environment,
        route,
        toJoin,
        how,
        startup,
        listener,
        transport,
        addresses,
        replicas,
        heldLevel,
        profile);
  }
}
