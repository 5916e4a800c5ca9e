// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.GroupMember;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.NodeKv;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.replica.BarrierCalls;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/** A group of which this node has a replica. */
public record LocalGroup(Replica replica) implements GroupClient {

  @Override
  public long number() {
    return replica.server().group().getMostSignificantBits();
  }

  @Override
  public CheckpointableStore store() {
    return replica.state().store();
  }

  @Override
  public CheckpointableStore store(Deadline deadline) {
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
  public NodeKv kv() {
    return replica.kv();
  }

  @Override
  public CompletableFuture<Reply> urgently(Request request, Deadline deadline) {
    return replica.urgently(request, deadline);
  }

  @Override
  public BarrierCalls pauses() {
    return replica.pauses().calls();
  }

  @Override
  public SortedMap<String, GroupMember> members() {
    return replica.membership().roster().find().join();
  }

  @Override
  public void lead(String member, Deadline deadline) {
    replica
        .leadership()
        .transfer(member, Duration.ofMillis(Math.max(1, deadline.remainingMillis())));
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
