// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.GroupMember;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.cluster.services.ReplicaAdmin;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicatedStoreView;
import io.kvorum.raft.internal.node.replica.StoreHash;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.observe.TimeObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;

/**
 * This node's replica of an additional group; see {@link KvGroups}. When it fails, the node and its
 * other groups continue. All methods may be called from any thread.
 *
 * <p>To monitor the group, use {@link #ready}, {@code new KvorumMetrics(group)}, and the listener's
 * {@code groupLeaderChanged} and {@code groupFailed}.
 */
public final class KvGroup {

  private final HostedReplica hosted;

  KvGroup(HostedReplica hosted) {
    this.hosted = hosted;
  }

  /** Returns the name of the group. */
  public String name() {
    return hosted.name();
  }

  /**
   * Returns the replicated store of the group, with the request timeout of the node. The usual
   * store is {@link KvNode#kv()}.
   */
  public ReplicatedKv kv() {
    StackReserve.check();
    return ReplicaAdmin.of(hosted).kv();
  }

  /** Returns the id of the current leader, or empty if this replica knows of none. */
  public Optional<String> leader() {
    StackReserve.check();
    return hosted.leader();
  }

  /**
   * Waits until the group has a leader that a majority follows.
   *
   * @return the id of the leader
   * @throws UnavailableException if there is no leader before the timeout; the message says why
   */
  public String awaitLeader(Duration timeout) {
    return replica().awaitLeader(timeout);
  }

  /** Returns the members of the group and their status, by id. */
  public SortedMap<String, GroupMember> members() {
    return Blocking.join(servingReplica().membership().members());
  }

  /**
   * Removes a replica from the group, as {@link KvNode#removeMember} does for the first group. The
   * node itself is not affected. {@link KvGroups#join} adds a replica.
   */
  public void removeMember(String id, Duration timeout) {
    Preconditions.notNull(id, "id");
    Preconditions.notNull(timeout, "timeout");
    servingReplica().membership().change().remove(id, timeout);
  }

  /** Moves leadership to a replica, as {@link KvNode#transferLeadership} does. */
  public void transferLeadership(String peerId, Duration timeout) {
    Preconditions.notNull(peerId, "peerId");
    servingReplica().leadership().transfer(peerId, timeout);
  }

  /** As {@link KvNode#backupAge}, for this group. */
  public Optional<Duration> backupAge() {
    StackReserve.check();
    return ReplicaAdmin.of(hosted).backups().age().get();
  }

  /** As {@link KvNode#lostLeases}, for this group. */
  public SortedMap<String, Long> lostLeases() {
    return replica().state().observation().lostLeases().counts();
  }

  /** As {@link KvNode#lockWaiters}, for this group. */
  public int lockWaiters() {
    return replica().state().observation().counts().lockWaiters();
  }

  /** As {@link KvNode#live}, for this group. */
  public HealthAnswer live() {
    return replica().health().live();
  }

  /** As {@link KvNode#ready}, for this group. */
  public HealthAnswer ready() {
    return replica().health().ready();
  }

  /**
   * Returns the statistics of this replica and its group. The values for the disk, certificates and
   * the node-local store apply to the whole node.
   *
   * @throws UnavailableException if the replica is closed
   */
  public NodeStatistics statistics() {
    Replica replica = replica();
    if (replica.state().lifecycle().isClosing()) {
      throw replica.state().lifecycle().refusal();
    }
    return replica.statistics().now();
  }

  /** Registers an observer for the durations of the group's calls. */
  public void addTimeObserver(TimeObserver observer) {
    Preconditions.notNull(observer, "observer");
    replica().state().observation().times().add(observer);
  }

  /** Removes an observer. Does nothing if it is not registered. */
  public void removeTimeObserver(TimeObserver observer) {
    Preconditions.notNull(observer, "observer");
    replica().state().observation().times().remove(observer);
  }

  /** Returns the reason why this replica has stopped, or did not start; empty while it runs. */
  public Optional<Throwable> failure() {
    return hosted.failure();
  }

  /** As {@link KvNode#store}, for this group. */
  public MvccStore store() {
    Replica group = replica();
    return new ReplicatedStoreView(group.state().store());
  }

  /** As {@link KvNode#isLeader}, for this group. */
  public boolean isLeader() {
    StackReserve.check();
    return hosted.isLeader();
  }

  /** As {@link KvNode#addMember}, for this group. */
  public void addMember(String id, String address, Duration timeout) {
    Preconditions.notNull(id, "id");
    Preconditions.notNull(address, "address");
    Preconditions.notNull(timeout, "timeout");
    Replica group = servingReplica();
    group.membership().change().add(id, PeerAddress.of(id, address).address(), timeout);
  }

  /** As {@link KvNode#replaceMember}, for this group. */
  public void replaceMember(String old, String id, String address, Duration timeout) {
    Preconditions.notNull(old, "old");
    Preconditions.notNull(id, "id");
    Preconditions.notNull(address, "address");
    Preconditions.notNull(timeout, "timeout");
    Replica group = servingReplica();
    group.membership().change().replace(old, id, PeerAddress.of(id, address).address(), timeout);
  }

  /** As {@link KvNode#featureLevel}, for this group. */
  public int featureLevel() {
    Replica group = servingReplica();
    return FeatureLevel.of(group.state().store());
  }

  /** As {@link KvNode#appliedPosition}, for this group. */
  public LogPosition appliedPosition() {
    Replica group = replica();
    return group.state().applied().applied();
  }

  /** As {@link KvNode#awaitApplied}, for this group. */
  public LogPosition awaitApplied(long index, Duration timeout) {
    Deadline deadline = replica().state().scheduler().deadline(timeout);
    Replica group = servingReplica();
    return Waiting.until(
        deadline, group.readTimestamps().applied(index, deadline), UnavailableException::new);
  }

  /** As {@link KvNode#hash}, for this group. */
  public ReplicaHash hash() {
    return StoreHash.of(servingReplica().state(), ReplicaHash::new);
  }

  /** As {@link KvNode#checkpoint}, for this group. */
  public LogPosition checkpoint(Duration timeout) {
    Deadline deadline = replica().state().scheduler().deadline(timeout);
    Replica group = servingReplica();
    return Waiting.until(
        deadline, group.state().machine().checkpoint(timeout), UnavailableException::new);
  }

  /** As {@link KvNode#durablePosition}, for this group. */
  public LogPosition durablePosition() {
    Replica group = servingReplica();
    return group.state().store().durablePosition();
  }

  /** As {@link KvNode#logBacklog}, for this group. */
  public LogBacklog logBacklog() {
    Replica group = servingReplica();
    return new LogBacklog(
        group.server().firstIndex(),
        group.server().lastIndex(),
        group.state().store().durablePosition().index());
  }

  HostedReplica hosted() {
    return hosted;
  }

  private Replica servingReplica() {
    Replica replica = replica();
    replica.state().lifecycle().check();
    return replica;
  }

  /** Throws if it could not be started. */
  Replica replica() {
    StackReserve.check();
    return hosted.replica();
  }
}
