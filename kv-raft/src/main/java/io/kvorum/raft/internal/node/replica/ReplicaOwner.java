// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.group.health.AdditionalGroups;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * All that a replica asks of, and tells to, the node that hosts it. The defaults are those of a
 * group that stands alone. No method is called before {@link Replica#start}, and none may block.
 */
public interface ReplicaOwner {

  /** Finds the timestamps of a client that reads the group as a part of a larger store. */
  default TimestampSource timestamps(ReadProto.Scope scope) {
    throw new UnavailableException("this node does not serve a sharded store", null);
  }

  /** Adds the node's news for clients to the result of a call. */
  default CompletableFuture<ResultProto> mark(ResultProto result) {
    return CompletableFuture.completedFuture(result);
  }

  /** The removal of a member waits for this step, and is refused if the step fails. */
  default CompletableFuture<Void> beforeRemoval(PeerRequest.RemoveMember remove) {
    return CompletableFuture.completedFuture(null);
  }

  /** The other groups of the node, if this replica reports for them. */
  default Optional<AdditionalGroups> additionalGroups() {
    return Optional.empty();
  }

  /** Why the node must not be ready, whatever the replica's state; empty if it may. */
  default Optional<String> unready() {
    return Optional.empty();
  }

  /** Why the node must accept no writes now; empty if it may. Called for each write. */
  default Optional<String> obstacleToWrites() {
    return Optional.empty();
  }

  /** Whether the placement catalog vouches that the group has never had a leader. */
  default boolean isPlacedAsNew() {
    return false;
  }

  /** The erasure of the first group, whose wishes an additional group follows. */
  default Optional<GroupErasure> firstErasure() {
    return Optional.empty();
  }

  /** The log has replaced the catalog in the replica's store. */
  default void catalogChanged() {}

  /** The replica has found a leader, or has failed. */
  default void statusChanged() {}
}
