// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReadOptions;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.Clock.Kind;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.remote.RemoteGroup;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.CompletableFuture;

/**
 * Brings the log of a group to a timestamp that another group of the store has reached, regardless
 * of the clocks. Thread-safe; never blocks.
 *
 * @param isOfNode false for a client, on whose word no log leaps ahead of its clock
 */
public record TimestampPush(boolean isOfNode) {

  /** Completes once no commit of the group can land at or below the timestamp. */
  public CompletableFuture<Boolean> push(GroupClient group, long ts, Deadline deadline) {
    return CompletableFuture.completedFuture(group)
        .thenCompose(same ->
            group.urgently(new Request.Clock(ts, isOfNode ? Kind.LEAP : Kind.FOLLOW), deadline))
        .thenApply(reply -> true)
        .exceptionallyCompose(error ->
            !isOfNode
                    && group instanceof RemoteGroup remote
                    && CompletionCause.of(error) instanceof InvalidArgumentException
                ? throughMember(remote, ts, deadline)
                : CompletableFuture.failedFuture(error));
  }

  /* A member that is to read at the timestamp asks the other groups whether any of them has reached
   * it. */
  private static CompletableFuture<Boolean> throughMember(
      RemoteGroup group, long ts, Deadline deadline) {
    return group
        .reads(ReadProto.Scope.FORMER_SHARD, (options, until) -> {})
        .timestamps()
        .find(ReadKeys.all(), ReadOptions.at(ts), deadline)
        .thenApply(reached -> true);
  }
}
