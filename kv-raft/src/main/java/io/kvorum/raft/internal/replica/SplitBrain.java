// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.replica;

import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.node.Bootstrap;
import io.kvorum.raft.internal.node.GroupCalls;
import io.kvorum.raft.internal.node.ReplicaIdentity;
import io.kvorum.raft.internal.ratis.GroupServer;
import io.kvorum.raft.internal.tls.PeerIdentity;
import java.util.Set;

/**
 * Stops a lone founder that a group calls only after its start, for example when a partition ends.
 * Both have served under one name, so an operator must decide what becomes of the founder's writes.
 */
public record SplitBrain(
    GroupServer server, ReplicaState state, ReplicaIdentity identity, Bootstrap bootstrap) {

  /** Begins; once. */
  public void watch(GroupCalls calls) {
    calls.listen(
        () ->
            server.isElected()
                && server.voters().current().equals(Set.of(server.self()))
                && !state.serving().isClosing(),
        this::stops);
  }

  private boolean stops(GroupCalls.Call call, PeerIdentity sender) {
    if (!GroupCalls.isBelieved(sender) || !isOfAnotherGroup(call)) {
      return false;
    }
    try {
      identity.fence(call.caller());
    } finally {
      state.events().broken(identity.fenced(call.caller()));
    }
    return true;
  }

  private boolean isOfAnotherGroup(GroupCalls.Call call) {
    Lineage.History own = Lineage.of(state.store()).current().orElse(null);
    if (own == null) {
      return false; // it has one in a moment, and the group calls again
    } else if (own.id().equals(call.history())) {
      return call.leaderTerm().orElse(0) > server.term(); // a copy from before the group grew
    }
    // A group from init or a restore is meant to replace the old one. A candidate without a history
    // may be a
    // member that was removed before the upgrade.
    return bootstrap == Bootstrap.LONE
        && !own.isFork()
        && (call.history() != null || call.leaderTerm().isPresent());
  }
}
