// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.remote.RemoteReplica;
import io.kvorum.raft.internal.group.disk.DiskHealth;
import io.kvorum.raft.internal.group.disk.FileMaintenance;
import io.kvorum.raft.internal.group.disk.StoreRepair;
import io.kvorum.raft.internal.group.disk.StoreUse;
import io.kvorum.raft.internal.group.health.ProgressCheck;
import io.kvorum.raft.internal.group.member.VotingEligibility;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.node.membership.Leadership;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.store.rocks.RocksMvccStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Connects the care for a replica's disk with its group.
 *
 * @param files null for a store without table files
 */
record ReplicaDisk(DiskHealth fitness, @Nullable FileMaintenance files) {

  private static final Duration ENTRY_TIMEOUT = Duration.ofSeconds(10);

  static ReplicaDisk of(
      NodeContext context,
      ReplicaState state,
      GroupHandle handle,
      WritePipeline pipeline,
      Leadership leadership,
      ProgressCheck progress) {
    RaftGroup server = handle.server();
    FileMaintenance files =
        state.store() instanceof RocksMvccStore rocks
            ? new FileMaintenance(
                repair(context, state, handle, rocks),
                context.scrubber(),
                () -> advance(state, pipeline),
                context.scheduler())
            : null;
    return new ReplicaDisk(
        new DiskHealth(
            new Peers(server, leadership, handle.eligibility(), context.scheduler()),
            server.electionMaxMillis(),
            context.reserve(),
            files == null ? progress::unfit : () -> files.damage().or(progress::unfit),
            List.of(() -> logWrite(state, server), () -> storeWrite(state))),
        files);
  }

  private static StoreRepair repair(
      NodeContext context, ReplicaState state, GroupHandle handle, RocksMvccStore store) {
    StoreOptions options =
        context.settings().storeOptions().withMemoryBudget(context.memory().store());
    return new StoreRepair(
        store,
        state.machine().checkpointer(),
        handle.server(),
        context.reserve(),
        context.directory().log(context.group()).resolveSibling("repair"),
        other -> new RemoteReplica(other, handle.links(), context.scheduler()).checkpoint(),
        directory -> (RocksMvccStore) context.stores().open(directory, options),
        context.scheduler());
  }

  void start(Scheduler scheduler) {
    fitness.start(scheduler);
    if (files != null) {
      files.start(scheduler);
    }
  }

  void close() {
    if (files != null) {
      files.close();
    }
  }

  private static long logWrite(ReplicaState state, RaftGroup server) {
    long next = server.fsyncedIndex() + 1;
    boolean unsynced = server.isAlive() && next <= server.lastIndex(); // a closed log throws
    return unsynced && !state.machine().holdsLogBack() ? next : ~next;
  }

  private static long storeWrite(ReplicaState state) {
    long steps = new StoreUse(state.store()).writeSteps();
    return steps % 2 != 0 ? steps : ~steps;
  }

  static void advance(ReplicaState state, WritePipeline pipeline) {
    Deadline deadline = state.scheduler().deadline(ENTRY_TIMEOUT);
    Object _ =
        Waiting.until(
            deadline,
            pipeline
                .submit(WriteKind.URGENT, Commands.of(new Request.Clock(0)), deadline)
                .thenCompose(reply -> state.applied().await(reply.position().index())),
            UnavailableException::new);
  }

  private record Peers(
      RaftGroup server, Leadership leadership, VotingEligibility eligibility, Ticker ticker)
      implements DiskHealth.Group {
    @Override
    public String self() {
      return server.self();
    }

    @Override
    public Optional<String> leader() {
      return server.leader();
    }

    @Override
    public Voters voters() {
      return server.voters();
    }

    @Override
    public CompletableFuture<Map<String, PeerAnswer.NodeStatus>> nodeStatuses() {
      return leadership.nodeStatuses(server.others(), server.electionMinMillis());
    }

    @Override
    public CompletableFuture<Void> handOverTo(Set<String> successors) {
      return leadership.handOver(
          successors, ticker.deadline(Duration.ofMillis(server.electionMaxMillis())));
    }

    @Override
    public void standBack(boolean back) {
      eligibility.standBack(back);
    }
  }
}
