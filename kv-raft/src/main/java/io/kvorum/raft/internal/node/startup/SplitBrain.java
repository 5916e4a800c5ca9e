// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicaState;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.PeerContacts;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Handles a lone founder that a group calls only after its start, for example when a partition
 * ends. A founder without writes joins that group. A founder with writes stops, because an operator
 * must decide what becomes of these writes.
 *
 * @param isUnused whether nothing else of the node depends on the founder's history
 * @param join has the node join the caller's group; it must not block
 */
public record SplitBrain(
    Replica replica,
    ReplicaIdentity identity,
    Bootstrap bootstrap,
    BooleanSupplier isUnused,
    Consumer<PeerContacts.Call> join) {

  /** Whether a call could make the replica join another group. */
  public boolean mayJoin() {
    return bootstrap == Bootstrap.LONE && !holdsWrites(replica.state().store());
  }

  /** Starts to watch the calls; call once. */
  public void watch(PeerContacts calls) {
    RaftGroup server = replica.server();
    calls.listen(
        () ->
            server.isElected()
                && server.voters().current().equals(Set.of(server.self()))
                && !replica.state().lifecycle().isClosing(),
        this::takes);
  }

  /** Whether a write has ever changed the store. The watermark rises only behind a write. */
  public static boolean holdsWrites(CheckpointableStore store) {
    if (RecordedCommit.oldest(store).isPresent()
        || store.minRetainedTs() > 0
        || StateReads.routes(store).isPresent()) {
      return true;
    }
    try (MvccCursor keys = store.openCursor(KeyRange.all(), MvccStore.LATEST, false)) {
      return keys.next();
    }
  }

  private boolean takes(PeerContacts.Call call, PeerIdentity sender) {
    ReplicaState state = replica.state();
    Lineage.History own = Lineage.of(state.store()).current().orElse(null);
    // A founder without a history gets a history in a moment, and the group calls again.
    if (!PeerContacts.isBelieved(sender) || own == null || !isOfAnotherGroup(call, own)) {
      return false;
    }
    if (!own.id().equals(call.history())
        && !call.addresses().isEmpty()
        && isUnused.getAsBoolean()
        && !holdsWrites(state.store())) {
      // Until the leader is ready, its log may hold writes that the store has lost in a crash.
      if (!replica.server().isReadyLeader()) {
        return false;
      } else if (state.lifecycle().close()) {
        join.accept(call);
      }
      return true;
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
