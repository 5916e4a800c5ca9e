// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.blob.NodeBlobs;
import io.kvorum.raft.internal.group.member.Handshake;
import io.kvorum.raft.internal.group.member.Identities;
import io.kvorum.raft.internal.group.read.ReadIndexes;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.node.membership.IdCheck;
import io.kvorum.raft.internal.node.membership.Membership;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A replica's handlers for the requests of other nodes. */
record PeerHandlers(
    Replica replica,
    WritePipeline pipeline,
    ReadIndexes reads,
    Handshake handshake,
    Identities identities,
    NodeBlobs blobs,
    GroupBlobs groupBlobs) {

  void register(Dispatcher dispatcher) {
    Membership membership = replica.membership();
    dispatcher.on(PeerRequest.Submit.class, this::submit);
    dispatcher.onOwned(
        PeerRequest.SubmitAll.class,
        (all, caller) -> pipeline.together(() -> dispatcher.answerEach(all, caller)));
    dispatcher.on(PeerRequest.ReadIndex.class, this::readIndex);
    dispatcher.on(PeerRequest.ReadLease.class, replica.readSide()::answer);
    dispatcher.onOwned(PeerRequest.Turn.class, pipeline.arbiter()::answer);
    dispatcher.on(PeerRequest.Pause.class, replica.writeSide()::answerBarrier);
    dispatcher.on(PeerRequest.Resume.class, replica.writeSide()::answerBarrier);
    dispatcher.on(PeerRequest.CloseTimestamp.class, replica.writeSide()::answerBarrier);
    dispatcher.on(PeerRequest.StoreBlob.class, blobs::answer);
    dispatcher.on(PeerRequest.FetchBlob.class, blobs::answer);
    dispatcher.on(PeerRequest.HoldsBlobs.class, groupBlobs::answer);
    dispatcher.onOwned(
        PeerRequest.AddMember.class,
        (add, caller) -> done(membership.changeHere(add, caller.identity())));
    dispatcher.onOwned(
        PeerRequest.RemoveMember.class,
        (remove, caller) -> done(membership.changeHere(remove, caller.identity())));
    dispatcher.onCall(
        CallProto.KindCase.HOLD,
        call ->
            replica
                .readSide()
                .holds
                .hold(call.getHold())
                .thenApply(held -> ResultProto.getDefaultInstance()));
    dispatcher.onAuditedCall(
        CallProto.KindCase.AUDIT,
        replica.context().threads().background(),
        (call, origin) -> {
          replica.context().audit().log(AuditEvent.reported(call.getAudit(), origin));
          return ResultProto.newBuilder();
        });
    dispatcher.on(
        PeerRequest.Transfer.class,
        to ->
            done(
                replica
                    .leadership()
                    .transferHere(
                        to.to(), Dispatcher.deadline(to.timeoutMillis(), pipeline.scheduler()))));
    // The promise first: a promise of an earlier term comes with a later term, and counts for
    // nothing.
    dispatcher.atOnce(
        PeerRequest.TermProbe.class,
        (probe, sender) ->
            handshake.term(probe.asker(), replica.handle().gate().promiseTo(probe.asker())));
    IdCheck ids = new IdCheck(replica.context(), replica.handle(), handshake);
    dispatcher.onFrom(
        PeerRequest.HandshakeRequest.class,
        (greeting, sender) ->
            identities.isOutsider(greeting, sender)
                ? CompletableFuture.completedFuture(handshake.answerOutsider())
                : ids.answer(greeting).whenComplete((answer, error) -> greeted(greeting, answer)));
    dispatcher.atOnce(
        PeerRequest.Clock.class,
        (clock, sender) -> new PeerAnswer.Clock(handshake.ownMillis(), replica.level().allowed()));
    dispatcher.atOnce(
        PeerRequest.AskNodeStatus.class, (ask, sender) -> replica.health().nodeStatus());
    dispatcher.on(
        PeerRequest.AskMembers.class,
        ask -> replica.leadership().await(ask.waitMillis()).thenApply(waited -> members()));
    dispatcher.on(
        PeerRequest.PrepareHandOver.class,
        prepare -> done(replica.leadership().prepareFor(prepare.successor())));
  }

  /* Before the answer is sent, because the replica follows this one only afterwards. */
  private void greeted(PeerRequest.HandshakeRequest greeting, @Nullable PeerAnswer answer) {
    if (answer != null
        && Response.of(PeerAnswer.HandshakeResponse.class, answer).answer().isPresent()) {
      replica.readSide().grants.greeted(greeting.asker(), greeting.start());
    }
    replica.server().greetedBy(greeting.asker());
  }

  private PeerAnswer members() {
    return new PeerAnswer.Members(
        replica.server().group(),
        replica.server().self(),
        FeatureLevel.NEWEST,
        replica.membership().memberView().seen(),
        replica.context().directory().identity().start().toString());
  }

  private static CompletableFuture<PeerAnswer> done(CompletableFuture<?> work) {
    return work.thenApply(nothing -> new PeerAnswer.Done());
  }

  /* A client numbers its writes, so they may be passed on twice. A lease goes to the leader itself. */
  private CompletableFuture<PeerAnswer> submit(PeerRequest.Submit submit) {
    Deadline deadline = Dispatcher.deadline(submit.timeoutMillis(), pipeline.scheduler());
    if (!submit.waiter().isEmpty()) {
      replica.server().tellNextCommit(submit.waiter());
    }
    boolean forwards =
        submit.mayForward() && !replica.server().isElected() && !Commands.isLease(submit.command());
    return (forwards
            ? pipeline.submit(WriteKind.REPEATABLE, submit.command(), deadline)
            : pipeline.submitHere(submit.command(), submit.firstSendBy(), deadline))
        .thenApply(reply -> new PeerAnswer.Applied(Replies.encode(reply)));
  }

  private CompletableFuture<PeerAnswer> readIndex(PeerRequest.ReadIndex read) {
    return reads
        .findFor(read, Dispatcher.deadline(read.timeoutMillis(), pipeline.scheduler()))
        .thenApply(index -> {
          replica.server().tellCommitIndex(read.asker());
          return new PeerAnswer.Index(index.index(), index.term());
        });
  }
}
