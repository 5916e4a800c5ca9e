// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.replica;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.disk.FileUpkeep;
import io.kvorum.raft.internal.disk.Fitness;
import io.kvorum.raft.internal.disk.StoreRepair;
import io.kvorum.raft.internal.disk.StoreUse;
import io.kvorum.raft.internal.member.VotingEligibility;
import io.kvorum.raft.internal.node.GroupSeat;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.raft.RaftGroup;
import io.kvorum.raft.internal.raft.Voters;
import io.kvorum.raft.internal.remote.RemoteReplica;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.submit.Submitter;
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
record ReplicaDisk(Fitness fitness, @Nullable FileUpkeep files) {

  private static final Duration ENTRY_TIMEOUT = Duration.ofSeconds(10);

  static ReplicaDisk of(
      Host host, ReplicaState state, GroupSeat seat, Submitter submitter, Leadership leadership) {
    RaftGroup server = seat.server();
    FileUpkeep files =
        state.store() instanceof RocksMvccStore rocks
            ? new FileUpkeep(
                repair(host, state, seat, rocks),
                host.scrubber(),
                () -> advance(state, submitter),
                host.scheduler())
            : null;
    return new ReplicaDisk(
        new Fitness(
            new Peers(server, leadership, seat.eligibility(), host.scheduler()),
            server.electionMaxMillis(),
            host.reserve(),
            files == null ? Optional::empty : files::damage,
            List.of(() -> logWrite(state, server), () -> storeWrite(state))),
        files);
  }

  private static StoreRepair repair(
      Host host, ReplicaState state, GroupSeat seat, RocksMvccStore store) {
    StoreOptions options = host.settings().storeOptions().withMemoryBudget(host.memory().store());
    return new StoreRepair(
        store,
        state.machine().checkpointer(),
        seat.server(),
        host.reserve(),
        host.directory().log(host.settings()).resolveSibling("repair"),
        other -> new RemoteReplica(other, seat.links(), host.scheduler()).checkpoint(),
        directory -> (RocksMvccStore) host.stores().open(directory, options),
        host.scheduler());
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

  private static void advance(ReplicaState state, Submitter submitter) {
    Deadline deadline = state.scheduler().deadline(ENTRY_TIMEOUT);
    Object unused =
        Waiting.until(
            deadline,
            submitter
                .urgent(Commands.of(new Request.Clock(0)), deadline)
                .thenCompose(reply -> state.applied().await(reply.position().index())),
            UnavailableException::new);
  }

  private record Peers(
      RaftGroup server, Leadership leadership, VotingEligibility eligibility, Ticker ticker)
      implements Fitness.Group {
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
    public CompletableFuture<Map<String, PeerAnswer.Condition>> conditions() {
      return leadership.conditions(server.others(), server.electionMinMillis());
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
