// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.wire.WireProto.ConflictProto;
import io.kvorum.fsm.wire.WireProto.DuplicateProto;
import io.kvorum.fsm.wire.WireProto.LockedProto;
import io.kvorum.fsm.wire.WireProto.OutcomeProto;
import io.kvorum.fsm.wire.WireProto.OutcomesRecordProto;
import io.kvorum.fsm.wire.WireProto.UnmetProto;
import io.kvorum.fsm.wire.WireProto.UpdatedProto;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;

/** Encodes and decodes outcomes: in replies, and in the records of sessions. */
public final class Outcomes {

  private static final int COMMITTED_BYTES = 1 + Long.BYTES;

  private Outcomes() {}

  /** The bytes of the outcomes that a session remembers, by their sequences. */
  public static byte[] encode(SortedMap<Long, Outcome.Duplicate> remembered) {
    // The bytes of an OutcomesRecordProto without its builders: each replica does this for each
    // put.
    int sequenceBytes = 0;
    int outcomeBytes = 0;
    for (Map.Entry<Long, Outcome.Duplicate> one : remembered.entrySet()) {
      sequenceBytes += CodedOutputStream.computeUInt64SizeNoTag(one.getKey());
      outcomeBytes += framed(size(one.getValue()));
    }
    byte[] record = new byte[remembered.isEmpty() ? 0 : framed(sequenceBytes) + outcomeBytes];
    CodedOutputStream out = CodedOutputStream.newInstance(record);
    try {
      if (!remembered.isEmpty()) {
        frame(out, OutcomesRecordProto.SEQUENCES_FIELD_NUMBER, sequenceBytes);
      }
      for (long sequence : remembered.keySet()) {
        out.writeUInt64NoTag(sequence);
      }
      for (Outcome.Duplicate outcome : remembered.values()) {
        frame(out, OutcomesRecordProto.OUTCOMES_FIELD_NUMBER, size(outcome));
        write(out, outcome);
      }
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot write to a byte array", e);
    }
    return record;
  }

  private static int size(Outcome.Duplicate duplicate) {
    int earlier =
        duplicate.earlier() instanceof Outcome.Committed
            ? COMMITTED_BYTES
            : toProto(duplicate.earlier()).getSerializedSize();
    long term = duplicate.position().term();
    long index = duplicate.position().index();
    return framed(earlier)
        + (term == 0 ? 0 : 1 + CodedOutputStream.computeUInt64SizeNoTag(term))
        + (index == 0 ? 0 : 1 + CodedOutputStream.computeUInt64SizeNoTag(index));
  }

  private static void write(CodedOutputStream out, Outcome.Duplicate duplicate) throws IOException {
    if (duplicate.earlier() instanceof Outcome.Committed committed) {
      frame(out, DuplicateProto.EARLIER_FIELD_NUMBER, COMMITTED_BYTES);
      out.writeFixed64(OutcomeProto.COMMITTED_TS_FIELD_NUMBER, committed.commitTs());
    } else {
      out.writeMessage(DuplicateProto.EARLIER_FIELD_NUMBER, toProto(duplicate.earlier()));
    }
    if (duplicate.position().term() != 0) {
      out.writeUInt64(DuplicateProto.TERM_FIELD_NUMBER, duplicate.position().term());
    }
    if (duplicate.position().index() != 0) {
      out.writeUInt64(DuplicateProto.INDEX_FIELD_NUMBER, duplicate.position().index());
    }
  }

  /* All tags of the record take one byte. */
  private static int framed(int bytes) {
    return 1 + CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes;
  }

  private static void frame(CodedOutputStream out, int field, int bytes) throws IOException {
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(bytes);
  }

  /**
   * Decodes the outcomes that a session remembers, which answer requests that are sent again.
   *
   * @throws MalformedCommandException if the bytes are no such record
   */
  public static NavigableMap<Long, Outcome.Duplicate> decode(byte[] bytes) {
    NavigableMap<Long, Outcome.Duplicate> remembered = new TreeMap<>();
    try {
      OutcomesRecordProto record = OutcomesRecordProto.parseFrom(bytes);
      checkKnown(RequestDecoder.isKnown(record));
      checkOneForEach(record.getSequencesCount(), record);
      for (int i = 0; i < record.getSequencesCount(); i++) {
        remembered.put(record.getSequences(i), toDuplicate(record.getOutcomes(i)));
      }
      checkOneForEach(remembered.size(), record);
      return remembered;
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedCommandException(
          "cannot decode the outcomes of writes from " + bytes.length + " bytes: " + e.getMessage(),
          e);
    }
  }

  private static void checkOneForEach(int sequences, OutcomesRecordProto record) {
    if (sequences != record.getOutcomesCount()) {
      throw new MalformedCommandException(
          "stored data is damaged: an outcome record lists the writes "
              + record.getSequencesList()
              + ", but holds a different number of results",
          null);
    }
  }

  static OutcomeProto toProto(Outcome outcome) {
    OutcomeProto.Builder proto = OutcomeProto.newBuilder();
    switch (outcome) {
      case Outcome.Committed committed -> proto.setCommittedTs(committed.commitTs());
      case Outcome.Updated updated ->
          proto.setUpdated(
              UpdatedProto.newBuilder()
                  .setCommitTs(updated.commitTs())
                  .setHasWritten(updated.hasWritten())
                  .addAllNumbers(updated.numbers()));
      case Outcome.Unmet unmet -> proto.setUnmet(toProto(unmet));
      case Outcome.Conflict conflict -> proto.setConflict(toProto(conflict));
      case Outcome.Invalid invalid -> proto.setInvalid(invalid.why());
      case Outcome.Duplicate duplicate -> proto.setDuplicate(toProto(duplicate));
      case Outcome.Leased leased -> proto.setLease(LeaseWire.toProto(leased.reply()));
      case Outcome.Fenced _ -> proto.setFenced(true);
      case Outcome.SessionUnknown _ -> proto.setSessionUnknown(true);
      case Outcome.UploadUnknown _ -> proto.setUploadUnknown(true);
      case Outcome.UploadsOpen open -> proto.setUploadsOpen(open.count());
      case Outcome.NotHeld notHeld ->
          proto.setNotHeld(UnsafeByteOperations.unsafeWrap(notHeld.key()));
      case Outcome.SequenceForgotten forgotten -> proto.setSequenceForgotten(forgotten.oldest());
      case Outcome.Locked locked ->
          proto.setLocked(
              LockedProto.newBuilder()
                  .setKey(UnsafeByteOperations.unsafeWrap(locked.key()))
                  .setHolder(RequestEncoder.toProto(locked.holder())));
      case Outcome.Prepared prepared ->
          proto.setPreparedTs(prepared.preparedTs()).setLifeMillis(prepared.lifeMillis());
      case Outcome.Aborted aborted -> proto.setAbortedTs(aborted.abortedTs());
      case Outcome.AlreadyCommitted committed -> proto.setAlreadyCommittedTs(committed.commitTs());
      case Outcome.AlreadyAborted _ -> proto.setAlreadyAborted(true);
      case Outcome.NotPrepared _ -> proto.setNotPrepared(true);
      case Outcome.StartTooOld old -> proto.setStartTooOld(old.oldest());
    }
    return proto.build();
  }

  private static DuplicateProto toProto(Outcome.Duplicate duplicate) {
    return DuplicateProto.newBuilder()
        .setEarlier(toProto(duplicate.earlier()))
        .setTerm(duplicate.position().term())
        .setIndex(duplicate.position().index())
        .build();
  }

  private static Outcome.Duplicate toDuplicate(DuplicateProto duplicate) {
    checkKnown(RequestDecoder.isKnown(duplicate));
    checkKnown(!duplicate.getEarlier().hasDuplicate());
    if (duplicate.getTerm() < 0 || duplicate.getIndex() < 0) {
      throw new MalformedCommandException(
          "cannot decode the outcome of a write: it has a negative log position", null);
    }
    return new Outcome.Duplicate(
        toOutcome(duplicate.getEarlier()),
        new LogPosition(duplicate.getTerm(), duplicate.getIndex()));
  }

  private static UnmetProto toProto(Outcome.Unmet unmet) {
    UnmetProto.Builder proto = UnmetProto.newBuilder().setTs(unmet.ts()).setIndex(unmet.index());
    byte[] found = unmet.found();
    if (found != null) {
      proto.setValue(UnsafeByteOperations.unsafeWrap(found));
    } else if (unmet.isLeftOut()) {
      proto.setLeftOut(true);
    }
    return proto.build();
  }

  private static ConflictProto toProto(Outcome.Conflict conflict) {
    return ConflictProto.newBuilder()
        .setKind(
            conflict.kind() == ConflictKind.WRITE
                ? ConflictProto.Kind.WRITE
                : ConflictProto.Kind.READ)
        .setKey(UnsafeByteOperations.unsafeWrap(conflict.key()))
        .build();
  }

  static Outcome toOutcome(OutcomeProto outcome) {
    checkKnown(RequestDecoder.isKnown(outcome));
    return switch (outcome.getKindCase()) {
      case COMMITTED_TS -> new Outcome.Committed(outcome.getCommittedTs());
      case UPDATED -> {
        UpdatedProto updated = outcome.getUpdated();
        checkKnown(RequestDecoder.isKnown(updated));
        yield new Outcome.Updated(
            updated.getCommitTs(), updated.getHasWritten(), updated.getNumbersList());
      }
      case UNMET -> {
        UnmetProto unmet = outcome.getUnmet();
        checkKnown(RequestDecoder.isKnown(unmet) && unmet.getIndex() >= 0);
        yield new Outcome.Unmet(
            unmet.getTs(),
            unmet.getIndex(),
            unmet.hasValue() ? unmet.getValue().toByteArray() : null,
            unmet.getLeftOut());
      }
      case CONFLICT ->
          new Outcome.Conflict(
              kind(outcome.getConflict()), outcome.getConflict().getKey().toByteArray());
      case INVALID -> new Outcome.Invalid(outcome.getInvalid());
      case LOCKED ->
          new Outcome.Locked(
              outcome.getLocked().getKey().toByteArray(),
              RequestDecoder.toId(outcome.getLocked().getHolder()));
      case ALREADY_COMMITTED_TS -> new Outcome.AlreadyCommitted(outcome.getAlreadyCommittedTs());
      case ALREADY_ABORTED -> new Outcome.AlreadyAborted();
      case DUPLICATE -> toDuplicate(outcome.getDuplicate());
      case PREPARED_TS -> new Outcome.Prepared(outcome.getPreparedTs(), outcome.getLifeMillis());
      case ABORTED_TS -> new Outcome.Aborted(outcome.getAbortedTs());
      case NOT_PREPARED -> new Outcome.NotPrepared();
      case START_TOO_OLD -> new Outcome.StartTooOld(outcome.getStartTooOld());
      case SESSION_UNKNOWN -> new Outcome.SessionUnknown();
      case SEQUENCE_FORGOTTEN -> new Outcome.SequenceForgotten(outcome.getSequenceForgotten());
      case LEASE -> new Outcome.Leased(LeaseWire.toReply(outcome.getLease()));
      case FENCED -> new Outcome.Fenced();
      case UPLOAD_UNKNOWN -> new Outcome.UploadUnknown();
      case UPLOADS_OPEN -> new Outcome.UploadsOpen(outcome.getUploadsOpen());
      case NOT_HELD -> new Outcome.NotHeld(outcome.getNotHeld().toByteArray());
      case KIND_NOT_SET ->
          throw new MalformedCommandException(
              "cannot decode the outcome of a write: it is empty", null);
    };
  }

  private static ConflictKind kind(ConflictProto conflict) {
    return switch (conflict.getKind()) {
      case WRITE -> ConflictKind.WRITE;
      case READ -> ConflictKind.READ;
      case UNSPECIFIED, UNRECOGNIZED ->
          throw new MalformedCommandException(
              "cannot decode the outcome of a write: it has an unknown kind of conflict", null);
    };
  }

  private static void checkKnown(boolean known) {
    if (!known) {
      throw new MalformedCommandException(
          "cannot decode the outcome of a write: it has an unknown field or value", null);
    }
  }
}
