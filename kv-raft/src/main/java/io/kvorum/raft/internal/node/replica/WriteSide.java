// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.group.disk.StoreUse;
import io.kvorum.raft.internal.group.maintenance.OutageGate;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.write.ReserveGate;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.resources.Closer;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.NodeMemory;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A replica's path into the log: the pipeline, and the gates that may hold a write back. */
final class WriteSide {

  private static final Duration SESSIONS_TIMEOUT = Duration.ofMillis(300);

  final OutageGate log;
  final ClosedTimestamps closed;
  final FoundingGate founding;
  final WritePipeline pipeline;

  private final WriteBarrier pauses;
  private final RaftGroup server;
  private final PeerLinks links;
  private final Scheduler scheduler;

  WriteSide(
      NodeContext context,
      ReplicaState state,
      GroupHandle handle,
      ReplicaOwner owner,
      Closer opened) {
    NodeSettings settings = context.settings();
    this.server = handle.server();
    this.links = handle.links();
    this.scheduler = context.scheduler();
    this.closed = new ClosedTimestamps(server, state, this::urgentlyHere);
    this.log =
        new OutageGate(state.store(), server::term, state.clock(), closed::propose, scheduler);
    this.founding = opened.add(new FoundingGate(context, state, server, owner));
    this.pipeline =
        new WritePipeline(
            settings
                .route()
                .apply(LeaderRoute.of(server, log::propose, founding::obstacleTo, links)),
            scheduler,
            new ReserveGate(context.reserve(), new StoreUse(state.store())::bytesOf),
            context.writes(),
            NodeMemory.maxSubmittedBytes(context.group()),
            settings.sessionTimeToLive(),
            state.observation().times()::applied);
    state.events().feed(pipeline.arbiter().tail());
    this.pauses = new WriteBarrier(server, pipeline, state.store(), state.applied(), scheduler);
  }

  private CompletableFuture<Reply> urgentlyHere(Request request, Deadline deadline) {
    return pipeline.submit(WriteKind.URGENT_HERE, Commands.of(request), deadline);
  }

  /** The calls that pause writes at the leader, which may be this replica. */
  BarrierCalls barriers() {
    return new BarrierCalls(
        () -> server.leader().orElse(server.self()),
        (leader, request) ->
            leader.equals(server.self()) ? answerBarrier(request) : links.ask(leader, request),
        scheduler);
  }

  /** Answers those calls as the leader. */
  CompletableFuture<PeerAnswer> answerBarrier(PeerRequest request) {
    return request instanceof PeerRequest.CloseTimestamp
        ? CompletableFuture.completedFuture(closed)
            .thenComposeAsync(ClosedTimestamps::answer, scheduler::offEventLoop)
        : pauses.answer(request);
  }

  /** Ends the write sessions, with a bounded wait. Without a leader they just expire. */
  void endSessions(Lifecycle lifecycle) {
    if (server.leader().isPresent()) {
      pipeline.sessions().close(lifecycle::refusal, SESSIONS_TIMEOUT);
    }
  }
}
