// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.raft.internal.client.group.WriteLimits;
import io.kvorum.raft.internal.group.log.BoundedTail;
import io.kvorum.raft.internal.group.write.WriteBudget;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The validated settings of a node's replica of one group.
 *
 * @param node the settings that all groups of the node share
 * @param dataDir the directory of this replica; that of the first group contains the others
 * @param cluster the name of the cluster; see {@link #clusterOf} for an additional group
 * @param members every replica of the group that is known at the start, this one included
 * @param join the seeds, or addresses of a running group; empty if the members are named
 * @param founders how many empty seeds have formed the cluster in this start; otherwise 0
 */
public record GroupSettings(
    NodeSettings node,
    Path dataDir,
    String cluster,
    List<PeerAddress> members,
    List<String> join,
    Bootstrap bootstrap,
    GroupProfile profile,
    int founders) {

  private static final long MAX_TAIL_ENTRIES = 10_000;
  private static final long TAIL_ROOM_BYTES = 256L * 1024 * 1024;

  private static final int ENTRY_SLACK_BYTES = 64 * 1024;
  private static final int MESSAGE_SLACK_BYTES = 1 << 20;

  /** This replica. */
  public PeerAddress self() {
    return node.self();
  }

  /** The id of the Raft group. */
  public UUID id() {
    return idOf(cluster);
  }

  /** The longest command: any one value with its key fits, many together may not. */
  public int maxCommandBytes() {
    return profile.entryValueBytes() + WriteLimits.COMMAND_SLACK_BYTES;
  }

  /** The bounds of this node's writes to the group. */
  public WriteLimits writeLimits(WriteBudget budget) {
    return new WriteLimits(
        budget,
        maxCommandBytes(),
        node.storeOptions().maxValueBytes(),
        node.sessionTimeToLive(),
        node.uploadTimeToLive());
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
        Math.min(node.checkpoints().entries() / 2, MAX_TAIL_ENTRIES),
        node.checkpoints().bytes() / 2,
        () -> node.freeBytes().getAsLong() - TAIL_ROOM_BYTES >= node.diskReserveBytes());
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

  /** The name of the cluster as which an additional group of a node appears. */
  public static String clusterOf(String node, String group) {
    return node + "/" + group;
  }

  /** The longest message between nodes: an entry, and what is sent with it. */
  public int messageBytes() {
    return maxEntryBytes() + MESSAGE_SLACK_BYTES;
  }

  /** The buffer of the log's writer, in direct memory. It holds a whole entry with its frame. */
  public long logBufferBytes() {
    return logBufferBytes(profile.entryValueBytes());
  }

  static long logBufferBytes(int entryValueBytes) {
    return (long) entryValueBytes + WriteLimits.COMMAND_SLACK_BYTES + 2 * ENTRY_SLACK_BYTES;
  }

  /** The address of each of the {@link #members}, by name. */
  public Map<String, String> memberAddresses() {
    Map<String, String> all = new LinkedHashMap<>();
    members.forEach(member -> all.put(member.id(), member.address()));
    return all;
  }

  /** Whether the group has members that stay learners: the first one, if replicas are placed. */
  public boolean keepsLearners() {
    return node.replicas() > 0 && profile.name() == null;
  }

  /** Whether these settings fit the first replica of a new or restored group. */
  public boolean mayFound() {
    return members.size() == 1 && (join.isEmpty() || bootstrap == Bootstrap.SEEDS);
  }

  /**
   * The settings of an additional group, derived from those of the first. Its directory looks like
   * that of a cluster with a name of its own.
   *
   * @param itsMembers may be empty if the node joins it
   * @param toJoin addresses of nodes of which some have the group; empty: it is a member already
   */
  public GroupSettings ofGroup(
      String name, Path directory, Collection<PeerAddress> itsMembers, List<String> toJoin) {
    return new GroupSettings(
        node,
        directory,
        clusterOf(cluster, name),
        List.copyOf(itsMembers),
        toJoin,
        Bootstrap.NAMED,
        GroupProfile.additional(name),
        0);
  }

  /** The same with all members of the group that is joined. */
  public GroupSettings withMembers(Collection<PeerAddress> all) {
    return new GroupSettings(
        node, dataDir, cluster, List.copyOf(all), join, bootstrap, profile, founders);
  }

  /** The same for a cluster that so many empty seeds have just formed. */
  public GroupSettings foundedBy(int seeds) {
    return new GroupSettings(node, dataDir, cluster, members, join, bootstrap, profile, seeds);
  }

  /** The same for a lone replica that joins the group at these addresses. */
  public GroupSettings calledBy(List<String> group) {
    return new GroupSettings(
        node, dataDir, cluster, members, group, Bootstrap.CALLED, profile, founders);
  }

  /** The same under another id, before the members are known. */
  public GroupSettings withId(String id) {
    return withOnlyMember(PeerAddress.of(id, self().address()));
  }

  /** The same with another port for the only member. */
  public GroupSettings withPort(int port) {
    return withOnlyMember(self().withPort(port));
  }

  private GroupSettings withOnlyMember(PeerAddress self) {
    return new GroupSettings(
        node.withSelf(self), dataDir, cluster, List.of(self), join, bootstrap, profile, founders);
  }
}
