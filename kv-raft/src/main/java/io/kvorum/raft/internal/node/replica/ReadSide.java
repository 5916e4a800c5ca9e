// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.KvException;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.LargeReads;
import io.kvorum.raft.internal.group.blob.BlobSource;
import io.kvorum.raft.internal.group.maintenance.OutageGate;
import io.kvorum.raft.internal.group.maintenance.SnapshotHolds;
import io.kvorum.raft.internal.group.member.Handshake;
import io.kvorum.raft.internal.group.read.BoundedWaits;
import io.kvorum.raft.internal.group.read.ForkCheck;
import io.kvorum.raft.internal.group.read.ReadCounters;
import io.kvorum.raft.internal.group.read.ReadIndexes;
import io.kvorum.raft.internal.group.read.ReadLease;
import io.kvorum.raft.internal.group.read.ReadLeaseGrants;
import io.kvorum.raft.internal.group.read.ReadTimestamps;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.watch.StoredCommits;
import io.kvorum.raft.internal.group.watch.Watches;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.service.FeedCalls;
import io.kvorum.raft.internal.node.service.ReadCalls;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** A replica's read path: finds read timestamps, and serves values, blobs and watches. */
final class ReadSide {

  final ReadIndexes indexes;
  final ReadLease lease;
  final ReadLeaseGrants grants;
  final ReadTimestamps readTimestamps;
  final Watches watches;
  final BlobSource blobSource;
  final GroupBlobs groupBlobs;
  final LargeReads largeReads;
  final GroupReads groupReads;
  final StoredCommits commits;
  final ReadCalls readCalls;
  final HoldRelay holds;

  /**
   * @param log proposes on this replica
   * @param others returns the other members, from which missing blobs are fetched
   * @param remoteTimestamps chooses the timestamps for a read that another node or a client sends
   */
  ReadSide(
      NodeContext context,
      ReplicaState state,
      GroupHandle handle,
      Handshake handshake,
      OutageGate log,
      WritePipeline pipeline,
      BooleanSupplier hasLeaseLevel,
      Supplier<Set<String>> others,
      Function<ReadProto.Scope, TimestampSource> remoteTimestamps) {
    Scheduler scheduler = context.scheduler();
    Lifecycle lifecycle = state.lifecycle();
    this.indexes =
        new ReadIndexes(handle.server(), handle.links(), scheduler, handshake::knownTerm);
    ReadCounters counts = state.observation().counts().reads();
    this.lease =
        new ReadLease(
            handle.server(),
            indexes,
            state.applied(),
            state.machine().unapplied(),
            handle.links(),
            scheduler,
            context.directory().identity().start().toString(),
            context.settings().localReads(),
            hasLeaseLevel);
    this.grants =
        new ReadLeaseGrants(
            handle.server(),
            state.machine().holders(),
            indexes,
            log::propose,
            handle.links(),
            scheduler,
            counts);
    handle.server().limitCommits(grants);
    this.readTimestamps =
        new ReadTimestamps(
            handle.server(),
            indexes,
            lease,
            counts,
            new BoundedWaits(state.applied(), scheduler, lifecycle::refusal),
            state.machine().unapplied(),
            new ForkCheck(ServedStore.of(state)),
            (ts, deadline) ->
                pipeline.submit(WriteKind.URGENT, Commands.of(new Request.Clock(ts)), deadline),
            context.threads().readers(),
            context.settings().retention());
    this.commits =
        new StoredCommits(state.store(), new ForkCheck(state.store(), state::wasSkipped));
    this.watches =
        new Watches(context.id(), commits, state.applied(), scheduler, state.clock()::millis);
    this.blobSource = new BlobSource(context.blobs(), true, others, handle.links());
    this.groupBlobs = new GroupBlobs(context, state, readTimestamps, blobSource, others);
    this.largeReads =
        new LargeReads(state.store(), blobSource, context.blobs().readers(), scheduler);
    this.groupReads =
        new GroupReads(
            call -> ServedStore.withUserCursors(state),
            largeReads,
            readTimestamps,
            context.threads().readers(),
            lifecycle);
    SnapshotHolds held =
        new SnapshotHolds(
            context.settings().retention(),
            state.store()::minRetainedTs,
            context.reserve()::isTight,
            scheduler);
    this.holds = new HoldRelay(held, handle.server(), handle.links(), scheduler);
    this.readCalls =
        new ReadCalls(
            commits,
            state.events().timeline(),
            state.applied(),
            remoteTimestamps,
            new FeedCalls(
                watches::feed,
                state.applied(),
                context.settings().retention(),
                context.answerers(),
                scheduler),
            context.answerers(),
            scheduler);
  }

  /** Answers a request about a read lease, as the leader or as the holder. */
  CompletableFuture<PeerAnswer> answer(PeerRequest.ReadLease request) {
    return request.step() == PeerRequest.ReadLease.Step.RECALL
        ? lease.giveBack().thenApply(returned -> PeerAnswer.ReadLease.NONE)
        : grants.answer(request);
  }

  /** Refuses new calls, and fails those that wait. */
  void stop(Supplier<KvException> reason) {
    var _ = lease.close();
    indexes.stop(reason);
    watches.stop(reason);
  }
}
