// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeReference;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.WireProto.BeginHistoryProto;
import io.kvorum.fsm.wire.WireProto.ChangeOwnersProto;
import io.kvorum.fsm.wire.WireProto.DeletePrefixProto;
import io.kvorum.fsm.wire.WireProto.EraseProto;
import io.kvorum.fsm.wire.WireProto.FinishUploadProto;
import io.kvorum.fsm.wire.WireProto.HandOverProto;
import io.kvorum.fsm.wire.WireProto.LargeCopyProto;
import io.kvorum.fsm.wire.WireProto.MutationProto;
import io.kvorum.fsm.wire.WireProto.NextProto;
import io.kvorum.fsm.wire.WireProto.OnceProto;
import io.kvorum.fsm.wire.WireProto.PrepareProto;
import io.kvorum.fsm.wire.WireProto.RangeProto;
import io.kvorum.fsm.wire.WireProto.ReplaceUploadProto;
import io.kvorum.fsm.wire.WireProto.RequestProto;
import io.kvorum.fsm.wire.WireProto.SessionProto;
import io.kvorum.fsm.wire.WireProto.TransactionIdProto;
import io.kvorum.fsm.wire.WireProto.TransactionProto;
import io.kvorum.fsm.wire.WireProto.UpdateProto;
import io.kvorum.fsm.wire.WireProto.UploadPartsProto;
import io.kvorum.fsm.wire.WireProto.UploadProto;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageOrBuilder;
import org.jspecify.annotations.Nullable;

/** Requests from protobuf messages; refuses anything that this version does not know. */
final class RequestDecoder {

  private RequestDecoder() {}

  /**
   * @param before the request with a sequence that comes before in the command; null for none
   */
  static Request toRequest(RequestProto request, Request.@Nullable Once before) {
    checkKnown(request, "request");
    Request inner = toInner(request);
    if (!request.hasOnce() && !request.hasNext()) {
      if (inner instanceof Request.Fence) {
        throw new MalformedCommandException(
            "malformed Raft command: it contains a fence without a sequence number", null);
      }
      return inner;
    }
    if (request.hasSession()) {
      throw new MalformedCommandException(
          "internal error: the sender encoded an invalid Raft command (a session request with a sequence number)",
          null);
    }
    if (!request.hasNext()) {
      OnceProto once = request.getOnce();
      checkKnown(once, "session reference");
      return new Request.Once(
          once.getSession(), once.getSequence(), once.getAcknowledgedBelow(), inner);
    }
    if (request.hasOnce() || before == null) {
      throw new MalformedCommandException(
          "malformed Raft command: a request has "
              + (before == null ? "a sequence offset without a base" : "two sequence numbers"),
          null);
    }
    NextProto next = request.getNext();
    checkKnown(next, "next sequence");
    return following(before, next.getSkipped(), next.getAcknowledgedMore(), inner);
  }

  /** A request whose number is given as the step from the one before. */
  static Request.Once following(
      Request.Once before, long skipped, long acknowledgedMore, Request inner) {
    return new Request.Once(
        before.session(),
        before.sequence() + 1 + skipped,
        before.acknowledgedBelow() + acknowledgedMore,
        inner);
  }

  private static Request toInner(RequestProto request) {
    return switch (request.getKindCase()) {
      case WRITE -> {
        checkKnown(request.getWrite(), "write");
        yield new Request.Write(
            toMutations(request.getWrite().getMutationsList()),
            toUpdates(request.getWrite().getUpdatesList()));
      }
      case DELETE_PREFIX -> {
        DeletePrefixProto delete = request.getDeletePrefix();
        checkKnown(delete, "prefix delete");
        yield new Request.DeletePrefix(
            delete.getPrefix().toByteArray(),
            delete.hasExcludePrefix() ? delete.getExcludePrefix().toByteArray() : null);
      }
      case ONE_PHASE -> new Request.OnePhase(toTransaction(request.getOnePhase()));
      case PREPARE -> toPrepare(request.getPrepare());
      case COMMIT -> new Request.Commit(toId(request.getCommit()));
      case DECIDE -> {
        checkKnown(request.getDecide(), "decision");
        yield new Request.Decide(
            toId(request.getDecide().getId()), request.getDecide().getBefore());
      }
      case ABORT -> new Request.Abort(toId(request.getAbort()));
      case SETTLED -> new Request.Settled(toId(request.getSettled()));
      case ALL_SETTLED -> {
        checkKnown(request.getAllSettled(), "list of transactions");
        checkKnown(request.getAllSettled().getIdsCount() > 1, "list of transactions");
        yield new Request.Settled(
            request.getAllSettled().getIdsList().stream().map(RequestDecoder::toId).toList());
      }
      case ROUTES -> {
        checkKnown(request.getRoutes(), "routes");
        yield new Request.Routes(
            request.getRoutes().getReplaced(),
            request.getRoutes().getContent().toByteArray(),
            request.getRoutes().getPlacement());
      }
      case HAND_OVER -> toHandOver(request.getHandOver());
      case RECEIVED -> {
        checkKnown(request.getReceived(), "received data");
        yield new Request.Received(
            request.getReceived().getMove(), toMutations(request.getReceived().getMutationsList()));
      }
      case LEASE -> new Request.Lease(LeaseWire.toBatch(request.getLease()));
      case SESSION -> toSession(request.getSession());
      case WATERMARK -> {
        checkKnown(request.getWatermark(), "watermark");
        yield new Request.Watermark(request.getWatermark().getMinRetainedTs());
      }
      case CLOCK -> {
        checkKnown(request.getClock(), "clock");
        Request.Clock.Kind kind =
            switch (request.getClock().getKind()) {
              case 0 -> Request.Clock.Kind.OWN;
              case 1 -> Request.Clock.Kind.FOLLOW;
              case 2 -> Request.Clock.Kind.LEAP;
              case 3 -> Request.Clock.Kind.CEILING;
              default ->
                  throw new MalformedCommandException(
                      "malformed Raft command: it has an unknown kind of clock request", null);
            };
        yield new Request.Clock(request.getClock().getAtLeast(), kind);
      }
      case FENCE -> {
        checkKnown(request.getFence(), "fence");
        yield new Request.Fence();
      }
      case UPLOAD -> toUpload(request.getUpload());
      case UPLOAD_PARTS -> toParts(request.getUploadParts());
      case FINISH_UPLOAD -> toFinish(request.getFinishUpload());
      case REPLACE_UPLOAD -> toReplace(request.getReplaceUpload());
      case ABORT_UPLOAD -> new Request.AbortUpload(request.getAbortUpload());
      case RAISE_LEVEL -> toRaise(request.getRaiseLevel());
      case BEGIN_HISTORY -> {
        BeginHistoryProto begin = request.getBeginHistory();
        checkKnown(begin, "beginning of a history");
        yield new Request.BeginHistory(
            new UUID(begin.getIdHigh(), begin.getIdLow()), begin.getForkAt(), begin.getFoundedAt());
      }
      case LEASE_HOLDERS -> {
        checkKnown(request.getLeaseHolders(), "list of lease holders");
        yield new Request.ReadLeaseHolders(
            request.getLeaseHolders().getTerm(), request.getLeaseHolders().getReplicasList());
      }
      case CHANGE_OWNERS -> {
        ChangeOwnersProto change = request.getChangeOwners();
        checkKnown(change, "change of owners");
        yield new Request.ChangeOwners(
            change.getSeen(), toMutations(change.getChangesList()), change.getRevokes());
      }
      case ERASE -> {
        EraseProto erase = request.getErase();
        checkKnown(
            isKnown(erase)
                && erase.getStep() != EraseProto.Step.UNSPECIFIED
                && erase.getStep() != EraseProto.Step.UNRECOGNIZED,
            "step of an erasure");
        yield new Request.Erase(Request.Erase.Stage.valueOf(erase.getStep().name()), erase.getTs());
      }
      case STAGED -> {
        checkKnown(request.getStaged(), "staged request");
        yield new Request.Staged(
            request.getStaged().getUpload(),
            request.getStaged().getLength(),
            request.getStaged().getOfMove());
      }
      case KIND_NOT_SET ->
          throw new MalformedCommandException(
              "malformed Raft command: it contains an empty request", null);
    };
  }

  private static Request toHandOver(HandOverProto handOver) {
    checkKnown(handOver, "step of a hand-over");
    checkKnown(
        handOver.getStep() != HandOverProto.Step.UNSPECIFIED
            && handOver.getStep() != HandOverProto.Step.UNRECOGNIZED,
        "step of a hand-over");
    return new Request.HandOver(
        Request.HandOver.Step.valueOf(handOver.getStep().name()),
        toRanges(handOver.getRangesList()),
        handOver.getMove(),
        handOver.getAfter());
  }

  /* A level above those that this build knows comes in a command of that version, which is refused
   * earlier. */
  private static Request toRaise(int level) {
    if (level < 1 || level > Commands.VERSION) {
      throw new MalformedCommandException(
          "malformed Raft command: it raises the feature level to the invalid value "
              + Integer.toUnsignedString(level),
          null);
    }
    return new Request.RaiseLevel(level);
  }

  private static Request toUpload(UploadProto upload) {
    checkKnown(upload, "upload");
    List<byte[]> chunks = new ArrayList<>(upload.getChunksCount());
    for (ByteString chunk : upload.getChunksList()) {
      chunks.add(chunk.toByteArray());
    }
    return new Request.Upload(
        upload.getUpload(), upload.getFirst(), chunks, upload.getIdleMillis());
  }

  private static Request toParts(UploadPartsProto upload) {
    checkKnown(upload, "upload");
    List<Blob> parts = new ArrayList<>(upload.getPartsCount());
    for (ByteString part : upload.getPartsList()) {
      parts.add(Blob.decode(part.toByteArray()));
    }
    return new Request.UploadParts(
        upload.getUpload(), upload.getFirst(), parts, upload.getIdleMillis());
  }

  private static Request toReplace(ReplaceUploadProto replace) {
    checkKnown(replace, "replacement of an upload");
    return new Request.ReplaceUpload(
        replace.getUpload(),
        replace.getReplaced(),
        replace.getParts(),
        replace.getLength(),
        replace.getChecksum());
  }

  private static Request toFinish(FinishUploadProto finish) {
    checkKnown(finish, "end of an upload");
    checkKnown(isExpiry(finish.getExpireAt(), finish.getLiveMillis()), "expiry");
    return new Request.FinishUpload(
        finish.getUpload(),
        finish.getKey().toByteArray(),
        finish.getChunks(),
        finish.getLength(),
        finish.getChecksum(),
        finish.getExpireAt(),
        finish.getLiveMillis(),
        finish.getMove(),
        finish.getUnchangedSince());
  }

  private static Request toSession(SessionProto session) {
    checkKnown(session, "session request");
    return switch (session.getKindCase()) {
      case OPEN_MILLIS -> new Request.OpenSession(session.getOpenMillis());
      case KEEP_ALIVE -> new Request.KeepAlive(session.getKeepAlive());
      case CLOSE -> new Request.CloseSession(session.getClose());
      case KIND_NOT_SET ->
          throw new MalformedCommandException(
              "malformed Raft command: it contains an empty session request", null);
    };
  }

  static Request.Prepare toPrepare(PrepareProto prepare) {
    checkKnown(prepare, "prepare");
    checkKnown(prepare.getDecideBefore() == 0 || prepare.getParticipantsCount() > 0, "prepare");
    return new Request.Prepare(
        toId(prepare.getId()),
        toTransaction(prepare.getTransaction()),
        prepare.getLockMillis(),
        prepare.getParticipantsList(),
        prepare.getDecideBefore());
  }

  static TransactionId toId(TransactionIdProto id) {
    checkKnown(id, "transaction id");
    return new TransactionId(id.getHigh(), id.getLow());
  }

  private static TransactionRequest toTransaction(TransactionProto transaction) {
    checkKnown(transaction, "transaction");
    long since = transaction.getSince();
    checkKnown(since > 0 || (since == 0 && !transaction.getReserves()), "priority");
    List<byte[]> readKeys = new ArrayList<>(transaction.getReadKeysCount());
    for (ByteString key : transaction.getReadKeysList()) {
      readKeys.add(key.toByteArray());
    }
    return new TransactionRequest(
        transaction.getStartTs(),
        toMutations(transaction.getMutationsList()),
        readKeys,
        toRanges(transaction.getReadRangesList()),
        toCopies(transaction.getCopiesList()),
        toUpdates(transaction.getUpdatesList()),
        toMutations(transaction.getAssumedList()),
        new Priority(since, transaction.getReserves()));
  }

  private static List<LargeCopy> toCopies(List<LargeCopyProto> protos) {
    List<LargeCopy> copies = new ArrayList<>(protos.size());
    for (LargeCopyProto copy : protos) {
      checkKnown(copy, "copy");
      checkKnown(copy.getLength() > 0 && copy.getUpload() >= 0, "large value");
      copies.add(
          new LargeCopy(
              copy.getKey().toByteArray(), new LargeReference(copy.getLength(), copy.getUpload())));
    }
    return copies;
  }

  private static List<KeyRange> toRanges(List<RangeProto> protos) {
    List<KeyRange> ranges = new ArrayList<>(protos.size());
    for (RangeProto range : protos) {
      checkKnown(range, "range");
      ranges.add(
          new KeyRange(
              range.hasStart() ? range.getStart().toByteArray() : null,
              range.hasEnd() ? range.getEnd().toByteArray() : null));
    }
    return ranges;
  }

  private static List<Mutation> toMutations(List<MutationProto> protos) {
    List<Mutation> mutations = new ArrayList<>(protos.size());
    for (MutationProto mutation : protos) {
      mutations.add(toMutation(mutation));
    }
    return mutations;
  }

  private static Mutation toMutation(MutationProto mutation) {
    checkKnown(mutation, "mutation");
    byte[] key = mutation.getKey().toByteArray();
    return switch (mutation.getKindCase()) {
      case PUT -> {
        checkKnown(isExpiry(mutation.getExpireAt(), mutation.getLiveMillis()), "expiry");
        yield new Mutation.Put(
            key, mutation.getPut().toByteArray(), mutation.getExpireAt(), mutation.getLiveMillis());
      }
      case DELETE -> {
        checkKnown(
            mutation.getDelete() && mutation.getExpireAt() == 0 && mutation.getLiveMillis() == 0,
            "delete");
        yield new Mutation.Delete(key);
      }
      case KIND_NOT_SET ->
          throw new MalformedCommandException(
              "malformed Raft command: it contains an empty mutation", null);
    };
  }

  private static List<Update> toUpdates(List<UpdateProto> protos) {
    if (protos.isEmpty()) {
      return List.of();
    }
    List<Update> updates = new ArrayList<>(protos.size());
    for (UpdateProto proto : protos) {
      Update update;
      try {
        update = toUpdate(proto);
      } catch (InvalidArgumentException e) {
        throw new MalformedCommandException(
            "malformed Raft command: it contains an invalid update: " + e.getMessage(), e);
      }
      // Also finds fields that this kind does not have.
      checkKnown(RequestEncoder.toProto(update).equals(proto), "update");
      updates.add(update);
    }
    return updates;
  }

  private static Update toUpdate(UpdateProto proto) {
    byte[] key = proto.getKey().toByteArray();
    byte[] value = proto.getValue().toByteArray();
    Duration timeToLive = Duration.ofMillis(proto.getLiveMillis());
    Update update =
        switch (proto.getKind()) {
          case ADD -> Update.add(key, Codec.int64().decode(value));
          case MIN -> Update.min(key, Codec.int64().decode(value));
          case MAX -> Update.max(key, Codec.int64().decode(value));
          case PUT_IF_ABSENT -> Update.putIfAbsent(key, value);
          case COMPARE_AND_SET ->
              Update.compareAndSet(key, proto.getExpected().toByteArray(), value);
          case COMPARE_AND_DELETE ->
              Update.compareAndDelete(key, proto.getExpected().toByteArray());
          case EXPIRE -> Update.expireAfter(key, timeToLive);
          case UNSPECIFIED, UNRECOGNIZED ->
              throw new MalformedCommandException(
                  "malformed Raft command: it contains an update of an unknown kind", null);
        };
    if (timeToLive.isZero()) {
      return update;
    }
    return proto.getReplacesExpiry()
        ? update.withTimeToLive(timeToLive)
        : update.withTimeToLiveIfAbsent(timeToLive);
  }

  private static boolean isExpiry(long expireAt, long liveMillis) {
    return liveMillis == 0 || (liveMillis > 0 && expireAt == 0);
  }

  /** Whether this version knows all its fields. */
  static boolean isKnown(MessageOrBuilder message) {
    return message.getUnknownFields().getSerializedSize() == 0; // asMap() would make a copy
  }

  private static void checkKnown(MessageOrBuilder message, String what) {
    checkKnown(isKnown(message), what);
  }

  private static void checkKnown(boolean known, String what) {
    if (!known) {
      throw new MalformedCommandException(
          "malformed Raft command: it has an unknown field or value in its " + what, null);
    }
  }
}
