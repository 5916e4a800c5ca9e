// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.fsm.KvStateMachine;
import io.kvorum.fsm.apply.ApplyLimits;
import io.kvorum.fsm.apply.NamedHolders;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.group.clock.GroupClock;
import io.kvorum.raft.internal.group.health.Observation;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.Timeline;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.resources.Closer;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.HostedGroup;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.node.service.Caller;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/**
 * The applied state of a replica, and its listeners. This state exists before the Raft server,
 * which applies the log to it.
 *
 * @param applied reports the applied position
 * @param observation receives timings and counts
 */
public record ReplicaState(
    CheckpointableStore store,
    KvStateMachine machine,
    AppliedWaiters applied,
    GroupClock clock,
    ReplicaEvents events,
    Lifecycle lifecycle,
    Observation observation,
    LostHistory lostHistory,
    Scheduler scheduler)
    implements HostedGroup {

  /**
   * Opens the store, and checks the log. {@code opened} closes them again when a later step of the
   * start fails.
   */
  public static ReplicaState open(NodeContext context, Closer opened) throws IOException {
    new DivergenceNote(context.directory().root()).checkAbsent();
    NodeSettings settings = context.settings();
    CheckpointableStore store =
        opened.add(
            context
                .stores()
                .open(
                    context.directory().store(),
                    settings.storeOptions().withMemoryBudget(context.memory().store())));
    ReplicaIdentity identity = context.directory().identity();
    identity.noteHistory(store);
    Path logDir = context.directory().log(context.group());
    NamedHolders holders = new NamedHolders(store);
    RaftLogTail.Result log =
        RaftLogTail.check(logDir, context.group().maxEntryBytes(), holders::note);
    LostHistory lost = LostHistory.find(context, store, logDir);
    Lifecycle lifecycle = new Lifecycle(context.id(), context.blobs().activity());
    AppliedWaiters applied = new AppliedWaiters(store.appliedPosition(), store.lastCommitTs());
    GroupClock clock =
        new GroupClock(
            context.id(), settings.epochMillis(), context.scheduler()::nanos, settings.skipped());
    Observation observation =
        new Observation(context.id() + " in " + context.group().cluster(), context.scheduler());
    Timeline timeline = new Timeline(context.directory().root(), LogTime.ofMillis(clock.millis()));
    timeline.completeCopy(store.lastCommitTs(), store.minRetainedTs());
    ReplicaEvents events =
        new ReplicaEvents(
            store,
            applied,
            lifecycle,
            () -> RaftLogTail.discard(logDir),
            () -> {
              if (identity.history() == null) {
                identity.noteHistory(store);
              }
            },
            timeline,
            observation,
            context.scheduler().leaderSignal());
    KvStateMachine machine =
        opened.add(
            new KvStateMachine(
                store,
                events,
                ApplyLimits.defaults(),
                log.range(),
                settings.checkpoints(),
                context.logs().tail(context.group().id(), context.group().tail(logDir)),
                clock::millis,
                holders));
    return new ReplicaState(
        store, machine, applied, clock, events, lifecycle, observation, lost, context.scheduler());
  }

  @Override
  public KvStateMachine stateMachine() {
    return machine;
  }

  @Override
  public CompletableFuture<PeerAnswer> answer(PeerRequest request, Caller caller) {
    return events.answer(request, caller);
  }

  @Override
  public void fail(Throwable cause) {
    events.broken(cause);
  }

  /** See {@link Timeline#wasSkipped}. */
  public boolean wasSkipped(long ts) {
    return events.timeline().wasSkipped(ts);
  }
}
