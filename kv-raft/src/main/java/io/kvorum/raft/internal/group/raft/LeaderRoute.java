// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.KvException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.Peers;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The ways into the log, as a replica has them. Any thread; no method blocks or throws. */
public interface LeaderRoute extends Peers {

  /** This replica. */
  String self();

  /** The leader this replica knows of. */
  Optional<String> leader();

  /** Whether this replica has been elected, ready or not. */
  boolean isElected();

  /** See {@link RaftGroup#propose}. */
  CompletableFuture<Reply> propose(ProposalGate command);

  /** The voters that this replica could not reach. */
  UnreachableVoters absence();

  /** Why the nodes refuse every call of this process; empty unless that is known. */
  default Optional<KvException> denial() {
    return Optional.empty();
  }

  /** Why this replica, as the leader, does not propose a command yet; empty if it does. */
  default Optional<String> obstacleTo(CommandPart command) {
    return Optional.empty();
  }

  /** The replica's own Raft server, the way into its log, and its connections to the others. */
  static LeaderRoute of(
      RaftGroup server,
      Function<ProposalGate, CompletableFuture<Reply>> log,
      Function<CommandPart, Optional<String>> obstacles,
      PeerLinks peers) {
    return new LeaderRoute() {
      @Override
      public String self() {
        return server.self();
      }

      @Override
      public Optional<String> leader() {
        return server.leader();
      }

      @Override
      public boolean isElected() {
        return server.isElected();
      }

      @Override
      public CompletableFuture<Reply> propose(ProposalGate command) {
        return log.apply(command);
      }

      @Override
      public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
        return peers.ask(peer, request);
      }

      @Override
      public Optional<String> obstacleTo(CommandPart command) {
        return obstacles.apply(command);
      }

      @Override
      public UnreachableVoters absence() {
        return UnreachableVoters.of(server.voters(), peers.unreachable());
      }
    };
  }
}
