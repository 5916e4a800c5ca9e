// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.WireProto.BeginHistoryProto;
import io.kvorum.fsm.wire.WireProto.ChangeOwnersProto;
import io.kvorum.fsm.wire.WireProto.ClockProto;
import io.kvorum.fsm.wire.WireProto.DecideProto;
import io.kvorum.fsm.wire.WireProto.DeletePrefixProto;
import io.kvorum.fsm.wire.WireProto.EraseProto;
import io.kvorum.fsm.wire.WireProto.FenceProto;
import io.kvorum.fsm.wire.WireProto.FinishUploadProto;
import io.kvorum.fsm.wire.WireProto.HandOverProto;
import io.kvorum.fsm.wire.WireProto.LargeCopyProto;
import io.kvorum.fsm.wire.WireProto.LeaseHoldersProto;
import io.kvorum.fsm.wire.WireProto.MutationProto;
import io.kvorum.fsm.wire.WireProto.OnceProto;
import io.kvorum.fsm.wire.WireProto.PrepareProto;
import io.kvorum.fsm.wire.WireProto.RangeProto;
import io.kvorum.fsm.wire.WireProto.ReceivedProto;
import io.kvorum.fsm.wire.WireProto.ReplaceUploadProto;
import io.kvorum.fsm.wire.WireProto.RequestProto;
import io.kvorum.fsm.wire.WireProto.RoutesProto;
import io.kvorum.fsm.wire.WireProto.SessionProto;
import io.kvorum.fsm.wire.WireProto.StagedProto;
import io.kvorum.fsm.wire.WireProto.TransactionIdProto;
import io.kvorum.fsm.wire.WireProto.TransactionIdsProto;
import io.kvorum.fsm.wire.WireProto.TransactionProto;
import io.kvorum.fsm.wire.WireProto.UpdateProto;
import io.kvorum.fsm.wire.WireProto.UploadPartsProto;
import io.kvorum.fsm.wire.WireProto.UploadProto;
import io.kvorum.fsm.wire.WireProto.WatermarkProto;
import io.kvorum.fsm.wire.WireProto.WriteProto;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Requests as protobuf messages, which point into the request's arrays. */
final class RequestEncoder {

  private RequestEncoder() {}

  static RequestProto toProto(Request request) {
    RequestProto.Builder proto = RequestProto.newBuilder();
    Request inner = request;
    if (request instanceof Request.Once once) {
      proto.setOnce(toProto(once));
      inner = once.request();
    }
    switch (inner) {
      case Request.Write write -> proto.setWrite(toWriteProto(write));
      case Request.DeletePrefix delete -> proto.setDeletePrefix(toProto(delete));
      case Request.OnePhase onePhase -> proto.setOnePhase(toProto(onePhase.transaction()));
      case Request.Prepare prepare -> proto.setPrepare(toProto(prepare));
      case Request.Commit commit -> proto.setCommit(toProto(commit.id()));
      case Request.Decide decide ->
          proto.setDecide(
              DecideProto.newBuilder().setId(toProto(decide.id())).setBefore(decide.before()));
      case Request.Abort abort -> proto.setAbort(toProto(abort.id()));
      case Request.Settled settled when settled.ids().size() == 1 ->
          proto.setSettled(toProto(settled.ids().get(0)));
      case Request.Settled settled -> {
        TransactionIdsProto.Builder ids = TransactionIdsProto.newBuilder();
        settled.ids().forEach(id -> ids.addIds(toProto(id)));
        proto.setAllSettled(ids);
      }
      case Request.Routes routes ->
          proto.setRoutes(
              RoutesProto.newBuilder()
                  .setReplaced(routes.replaced())
                  .setPlacement(routes.placement())
                  .setContent(UnsafeByteOperations.unsafeWrap(routes.content())));
      case Request.HandOver handOver -> proto.setHandOver(toProto(handOver));
      case Request.Received received -> {
        ReceivedProto.Builder mutations = ReceivedProto.newBuilder().setMove(received.move());
        for (Mutation mutation : received.mutations()) {
          mutations.addMutations(toProto(mutation));
        }
        proto.setReceived(mutations);
      }
      case Request.Watermark watermark ->
          proto.setWatermark(
              WatermarkProto.newBuilder().setMinRetainedTs(watermark.minRetainedTs()));
      case Request.Clock clock -> {
        int kind =
            switch (clock.kind()) {
              case OWN -> 0;
              case FOLLOW -> 1;
              case LEAP -> 2;
              case CEILING -> 3;
            };
        proto.setClock(ClockProto.newBuilder().setAtLeast(clock.atLeast()).setKind(kind));
      }
      case Request.Lease lease -> proto.setLease(LeaseWire.toProto(lease.batch()));
      case Request.Fence _ -> proto.setFence(FenceProto.getDefaultInstance());
      case Request.RaiseLevel raise -> proto.setRaiseLevel(raise.level());
      case Request.BeginHistory begin ->
          proto.setBeginHistory(
              BeginHistoryProto.newBuilder()
                  .setIdHigh(begin.id().getMostSignificantBits())
                  .setIdLow(begin.id().getLeastSignificantBits())
                  .setForkAt(begin.forkAt())
                  .setFoundedAt(begin.foundedAt()));
      case Request.ReadLeaseHolders holders ->
          proto.setLeaseHolders(
              LeaseHoldersProto.newBuilder()
                  .setTerm(holders.term())
                  .addAllReplicas(holders.replicas()));
      case Request.ChangeOwners change ->
          proto.setChangeOwners(
              ChangeOwnersProto.newBuilder()
                  .setSeen(change.seen())
                  .addAllChanges(change.changes().stream().map(RequestEncoder::toProto).toList())
                  .setRevokes(change.revokes()));
      case Request.Erase erase ->
          proto.setErase(
              EraseProto.newBuilder()
                  .setStep(EraseProto.Step.valueOf(erase.step().name()))
                  .setTs(erase.ts()));
      case Request.Staged staged ->
          proto.setStaged(
              StagedProto.newBuilder()
                  .setUpload(staged.upload())
                  .setLength(staged.length())
                  .setOfMove(staged.ofMove()));
      case Request.Upload upload -> {
        UploadProto.Builder chunks =
            UploadProto.newBuilder()
                .setUpload(upload.upload())
                .setFirst(upload.first())
                .setIdleMillis(upload.idleMillis());
        for (byte[] chunk : upload.chunks()) {
          chunks.addChunks(UnsafeByteOperations.unsafeWrap(chunk));
        }
        proto.setUpload(chunks);
      }
      case Request.UploadParts upload -> {
        UploadPartsProto.Builder parts =
            UploadPartsProto.newBuilder()
                .setUpload(upload.upload())
                .setFirst(upload.first())
                .setIdleMillis(upload.idleMillis());
        for (Blob part : upload.parts()) {
          parts.addParts(UnsafeByteOperations.unsafeWrap(part.encode()));
        }
        proto.setUploadParts(parts);
      }
      case Request.FinishUpload finish ->
          proto.setFinishUpload(
              FinishUploadProto.newBuilder()
                  .setUpload(finish.upload())
                  .setKey(UnsafeByteOperations.unsafeWrap(finish.key()))
                  .setChunks(finish.chunks())
                  .setLength(finish.length())
                  .setChecksum(finish.checksum())
                  .setExpireAt(finish.expireAt())
                  .setLiveMillis(finish.timeToLiveMillis())
                  .setMove(finish.move())
                  .setUnchangedSince(finish.unchangedSince()));
      case Request.ReplaceUpload replace ->
          proto.setReplaceUpload(
              ReplaceUploadProto.newBuilder()
                  .setUpload(replace.upload())
                  .setReplaced(replace.replaced())
                  .setParts(replace.parts())
                  .setLength(replace.length())
                  .setChecksum(replace.checksum()));
      case Request.AbortUpload abort -> proto.setAbortUpload(abort.upload());
      case Request.OpenSession open ->
          proto.setSession(SessionProto.newBuilder().setOpenMillis(open.timeToLiveMillis()));
      case Request.KeepAlive keepAlive ->
          proto.setSession(SessionProto.newBuilder().setKeepAlive(keepAlive.session()));
      case Request.CloseSession close ->
          proto.setSession(SessionProto.newBuilder().setClose(close.session()));
      case Request.Once _ ->
          throw new IllegalArgumentException(
              "internal error: a Request.Once must not contain another Request.Once");
    }
    return proto.build();
  }

  static WriteProto toWriteProto(Request.Write write) {
    WriteProto.Builder proto = WriteProto.newBuilder();
    for (Mutation mutation : write.mutations()) {
      proto.addMutations(toProto(mutation));
    }
    for (Update update : write.updates()) {
      proto.addUpdates(toProto(update));
    }
    return proto.build();
  }

  private static HandOverProto toProto(Request.HandOver handOver) {
    HandOverProto.Builder proto =
        HandOverProto.newBuilder()
            .setStep(HandOverProto.Step.valueOf(handOver.step().name()))
            .setMove(handOver.move())
            .setAfter(handOver.after());
    for (KeyRange range : handOver.ranges()) {
      proto.addRanges(toProto(range));
    }
    return proto.build();
  }

  static OnceProto toProto(Request.Once once) {
    return OnceProto.newBuilder()
        .setSession(once.session())
        .setSequence(once.sequence())
        .setAcknowledgedBelow(once.acknowledgedBelow())
        .build();
  }

  static PrepareProto toProto(Request.Prepare prepare) {
    return PrepareProto.newBuilder()
        .setId(toProto(prepare.id()))
        .setTransaction(toProto(prepare.transaction()))
        .setLockMillis(prepare.lockMillis())
        .addAllParticipants(prepare.participants())
        .setDecideBefore(prepare.decideBefore())
        .build();
  }

  static TransactionIdProto toProto(TransactionId id) {
    return TransactionIdProto.newBuilder().setHigh(id.high()).setLow(id.low()).build();
  }

  private static TransactionProto toProto(TransactionRequest transaction) {
    TransactionProto.Builder proto =
        TransactionProto.newBuilder()
            .setStartTs(transaction.startTs())
            .setSince(transaction.priority().since())
            .setReserves(transaction.priority().reserves());
    for (Mutation mutation : transaction.mutations()) {
      proto.addMutations(toProto(mutation));
    }
    for (Update update : transaction.updates()) {
      proto.addUpdates(toProto(update));
    }
    for (byte[] key : transaction.readKeys()) {
      proto.addReadKeys(UnsafeByteOperations.unsafeWrap(key));
    }
    for (KeyRange range : transaction.readRanges()) {
      proto.addReadRanges(toProto(range));
    }
    transaction.assumed().forEach(write -> proto.addAssumed(toProto(write)));
    for (LargeCopy copy : transaction.copies()) {
      proto.addCopies(
          LargeCopyProto.newBuilder()
              .setKey(UnsafeByteOperations.unsafeWrap(copy.key()))
              .setLength(copy.value().length())
              .setUpload(copy.value().id()));
    }
    return proto.build();
  }

  private static RangeProto toProto(KeyRange range) {
    RangeProto.Builder proto = RangeProto.newBuilder();
    byte[] start = range.start();
    if (start != null) {
      proto.setStart(UnsafeByteOperations.unsafeWrap(start));
    }
    byte[] end = range.end();
    if (end != null) {
      proto.setEnd(UnsafeByteOperations.unsafeWrap(end));
    }
    return proto.build();
  }

  private static DeletePrefixProto toProto(Request.DeletePrefix delete) {
    DeletePrefixProto.Builder prefixes =
        DeletePrefixProto.newBuilder().setPrefix(UnsafeByteOperations.unsafeWrap(delete.prefix()));
    byte[] excluded = delete.excludePrefix();
    if (excluded != null) {
      prefixes.setExcludePrefix(UnsafeByteOperations.unsafeWrap(excluded));
    }
    return prefixes.build();
  }

  private static MutationProto toProto(Mutation mutation) {
    MutationProto.Builder proto =
        MutationProto.newBuilder().setKey(UnsafeByteOperations.unsafeWrap(mutation.key()));
    if (mutation instanceof Mutation.Put put) {
      proto
          .setPut(UnsafeByteOperations.unsafeWrap(put.value()))
          .setExpireAt(put.expireAt())
          .setLiveMillis(put.timeToLiveMillis());
    } else {
      proto.setDelete(true);
    }
    return proto.build();
  }

  static UpdateProto toProto(Update update) {
    return UpdateProto.newBuilder()
        .setKind(UpdateProto.Kind.valueOf(update.kind().name()))
        .setKey(UnsafeByteOperations.unsafeWrap(update.key()))
        .setExpected(UnsafeByteOperations.unsafeWrap(update.expected()))
        .setValue(UnsafeByteOperations.unsafeWrap(update.value()))
        .setLiveMillis(update.timeToLiveMillis())
        .setReplacesExpiry(!update.keepsExpiry())
        .build();
  }
}
