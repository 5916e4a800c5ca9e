// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicaState;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.PeerContacts;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import java.util.Set;

/**
 * Handles a lone founder that a group calls only after its start, for example when a partition
 * ends. The founder stops, because an operator must decide what becomes of its writes.
 */
public record SplitBrain(Replica replica, ReplicaIdentity identity, Bootstrap bootstrap) {

  /** Starts to watch the calls; call once. */
  public void watch() {
    RaftGroup server = replica.server();
    replica
        .handle()
        .port()
        .calls()
        .listen(
            () ->
                server.isElected()
                    && server.voters().current().equals(Set.of(server.self()))
                    && !replica.state().lifecycle().isClosing(),
            this::takes);
  }

  private boolean takes(PeerContacts.Call call, PeerIdentity sender) {
    ReplicaState state = replica.state();
    Lineage.History own = Lineage.of(state.store()).current().orElse(null);
    // A founder without a history gets a history in a moment, and the group calls again.
    if (!PeerContacts.isBelieved(sender) || own == null || !isOfAnotherGroup(call, own)) {
      return false;
    }
    try {
      identity.fence(call.caller());
    } finally {
      state.events().broken(identity.fenced(call.caller()));
    }
    return true;
  }

  private boolean isOfAnotherGroup(PeerContacts.Call call, Lineage.History own) {
    if (own.id().equals(call.history())) {
      // This is a copy from before the group grew.
      return call.leaderTerm().orElse(0) > replica.server().term();
    }
    // A group from init or a restore is meant to replace the old group. A candidate without a
    // history may be a member that was removed before the upgrade.
    return bootstrap == Bootstrap.LONE
        && !own.isFork()
        && (call.history() != null || call.leaderTerm().isPresent());
  }
}
