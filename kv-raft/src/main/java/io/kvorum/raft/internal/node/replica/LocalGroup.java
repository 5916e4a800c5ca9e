// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupOutcomes;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.disk.StoreUse;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.watch.CommitSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Pacing;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** A group of which this node has a replica. */
public record LocalGroup(Replica replica) implements GroupClient {

  @Override
  public CompletableFuture<@Nullable Void> audit(AuditEvent event) {
    replica.context().audit().log(event);
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletableFuture<?> hold(HoldProto hold, Deadline deadline) {
    lifecycle().checkQuietly();
    return replica.readSide().holds.hold(hold);
  }

  @Override
  public long number() {
    return replica.server().group().getMostSignificantBits();
  }

  @Override
  public StoreReader store() {
    return ServedStore.of(replica.state());
  }

  @Override
  public StoreReader store(Deadline deadline) {
    return store();
  }

  @Override
  public long lastCommitTs() {
    return replica.state().applied().lastCommitTs();
  }

  @Override
  public CompletableFuture<Long> awaitTimestamp(long ts) {
    return replica.state().applied().awaitTimestamp(ts);
  }

  @Override
  public TimestampSource timestamps() {
    return replica.readTimestamps();
  }

  @Override
  public GroupWrites writes() {
    return replica.writes();
  }

  @Override
  public GroupReads reads() {
    return replica.readSide().groupReads;
  }

  @Override
  public GroupOutcomes outcomes() {
    return replica.outcomes();
  }

  @Override
  public CommitSource commits() {
    return replica.readSide().commits;
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return replica.watches().publisher(range, afterTs, progressEvery);
  }

  @Override
  public boolean followsClosely() {
    RaftGroup server = replica.server();
    return !server.isElected()
        && server.leader().isPresent()
        && !replica.getsData()
        && server.commitIndex() - replica.state().applied().applied().index() <= Pacing.MOST;
  }

  @Override
  public boolean readsByLease() {
    return replica.readSide().lease.isInUse();
  }

  @Override
  public boolean isLocal() {
    return true;
  }

  @Override
  public long fileBytes(KeyRange keys) {
    return new StoreUse(replica.state().store()).bytesOf(keys);
  }

  @Override
  public Lifecycle lifecycle() {
    return replica.state().lifecycle();
  }

  @Override
  public OptionalLong leaderTimestamp() {
    return isLedHere() && replica.state().applied().applied().term() == replica.server().term()
        ? OptionalLong.of(lastCommitTs())
        : OptionalLong.empty();
  }

  @Override
  public BarrierCalls pauses() {
    return replica.writeSide().barriers();
  }

  @Override
  public SortedMap<String, GroupMember> members() {
    return Blocking.join(replica.membership().memberView().find());
  }

  @Override
  public boolean isLedHere() {
    return replica.server().isReadyLeader();
  }

  @Override
  public long millis() {
    return replica.state().clock().millis();
  }
}
