// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.runtime.Worker;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Holds back the writes of a cluster that empty seeds have formed, until it has enough voters to
 * give a write its usual number of copies. The founder begins as the only voter. The gate stays
 * closed across restarts, and opens once for good, so a cluster may shrink later. It also holds
 * writes back while the node {@linkplain ReplicaOwner#obstacleToWrites objects}. Thread-safe.
 */
public final class FoundingGate implements AutoCloseable {

  private static final long POLL_MILLIS = 50;

  private final ReplicaIdentity identity;
  private final ReplicaState state;
  private final RaftGroup server;
  private final ReplicaOwner owner;
  private final int wanted;
  private final int planned;
  private final Worker worker;
  private volatile boolean isOpen;

  FoundingGate(NodeContext context, ReplicaState state, RaftGroup server, ReplicaOwner owner) {
    this.identity = context.directory().identity();
    this.state = state;
    this.server = server;
    this.owner = owner;
    this.wanted = context.settings().minVoters(identity.founders());
    this.planned = Math.min(context.settings().replicas(), identity.founders());
    this.isOpen = wanted == 1;
    this.worker = context.scheduler().worker("kvorum-" + context.id() + "-voters", this::watch);
  }

  void start() {
    if (isOpen) {
      identity.endFounding();
    } else {
      worker.start();
    }
  }

  /** Why writes wait for voters; empty if they do not. */
  public Optional<String> obstacle() {
    return isOpen
        ? Optional.empty()
        : Optional.of(
            "the new cluster accepts no writes until it has "
                + wanted
                + " voters; start all seeds, and see kv status");
  }

  /** Whether the cluster has all the voters that its seeds can give it, as this replica sees it. */
  public boolean hasAllVoters() {
    return planned <= 1 || (hasVoters(planned) && server.configuration().leaving().isEmpty());
  }

  /** Why a command must wait. Those that the cluster needs to get its voters pass. */
  Optional<String> obstacleTo(CommandPart part) {
    return owner
        .obstacleToWrites()
        .or(this::obstacle)
        .filter(_ -> !Commands.requestsOf(part.command()).stream().allMatch(FoundingGate::passes));
  }

  private static boolean passes(Request request) {
    return switch (request.unnumbered()) {
      case Request.OpenSession _, Request.KeepAlive _, Request.CloseSession _ -> true;
      case Request.Clock _, Request.BeginHistory _, Request.RaiseLevel _, Request.Routes _ -> true;
      default -> false;
    };
  }

  private void watch() {
    try {
      while (!worker.isStopping() && state.lifecycle().failure().isEmpty()) {
        if (hasVoters(wanted)) {
          identity.endFounding();
          isOpen = true;
          return;
        }
        worker.rest(POLL_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (RuntimeException | Error e) {
      state.events().broken(e);
    }
  }

  private boolean hasVoters(int count) {
    RaftGroup.Configuration members = server.configuration();
    return members.voters().size() >= count
        && members.index() >= 0
        && members.index() <= server.commitIndex();
  }

  @Override
  public void close() {
    worker.stop();
    worker.close();
  }
}
