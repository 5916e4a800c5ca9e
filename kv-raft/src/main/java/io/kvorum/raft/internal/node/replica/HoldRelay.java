// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.raft.internal.client.remote.CallEffect;
import io.kvorum.raft.internal.group.maintenance.SnapshotHolds;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Brings the hold of a snapshot to all members. Its holder needs to reach only one member. */
record HoldRelay(SnapshotHolds own, RaftGroup server, PeerLinks links, Scheduler scheduler) {

  /** Fails if this replica or a voter that answers refuses the hold. */
  CompletableFuture<?> hold(HoldProto hold) {
    own.note(hold);
    if (hold.getIsRelayed()) {
      return CompletableFuture.completedFuture(null);
    }
    CallProto call = CallProto.newBuilder().setHold(hold.toBuilder().setIsRelayed(true)).build();
    if (SnapshotHolds.isRenewal(hold)) { // a learner may lead later, but has no say now
      server.configuration().learners().keySet().stream()
          .filter(learner -> !learner.equals(server.self()))
          .forEach(learner -> {
            var _ = ask(learner, call);
          });
    }
    return CompletableFuture.allOf(
        server.others().stream()
            .map(voter -> ask(voter, call))
            .toArray(CompletableFuture<?>[]::new));
  }

  /* A member that is away gets a later renewal. */
  private CompletableFuture<?> ask(String member, CallProto call) {
    return scheduler
        .orTimeout(
            CallEffect.READS.call(links, member, call),
            server.electionMinMillis(),
            TimeUnit.MILLISECONDS)
        .handle((result, error) -> {
          if (error != null
              && CompletionCause.of(error) instanceof ReadTimestampCompactedException ended) {
            throw ended;
          }
          return result;
        });
  }
}
