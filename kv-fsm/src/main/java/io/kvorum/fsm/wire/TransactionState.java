// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.fsm.wire.WireProto.PreparedProto;
import io.kvorum.fsm.wire.WireProto.TransactionRecordProto;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** The stored state of a transaction of two phases. */
public sealed interface TransactionState {

  /**
   * The transaction holds its locks, and will commit or abort.
   *
   * @param expireAt the time at which it is aborted; 0: never
   * @param lifeMillis as {@link Outcome.Prepared} says
   */
  record Prepared(long preparedTs, long expireAt, long lifeMillis, Request.Prepare prepare)
      implements TransactionState {

    /** Whether its locks have lost their force at a time. */
    public boolean isExpiredAt(long now) {
      return expireAt != 0 && expireAt <= now;
    }
  }

  /**
   * The transaction has ended.
   *
   * @param ts the time of the end; the writes of a committed transaction are visible from then on
   * @param participants the other groups that may not have heard of the end yet, see {@link
   *     Request.Prepare#participants}
   */
  record Ended(boolean isCommitted, long ts, List<Long> participants) implements TransactionState {

    public Ended {
      participants = List.copyOf(participants);
    }
  }

  /** The bytes of a state. */
  static byte[] encode(TransactionState state) {
    TransactionRecordProto.Builder proto = TransactionRecordProto.newBuilder();
    switch (state) {
      case Prepared prepared ->
          proto.setPrepared(
              PreparedProto.newBuilder()
                  .setPreparedTs(prepared.preparedTs())
                  .setExpireAt(prepared.expireAt())
                  .setLifeMillis(prepared.lifeMillis())
                  .setPrepare(RequestEncoder.toProto(prepared.prepare())));
      case Ended ended -> {
        proto.addAllParticipants(ended.participants());
        if (ended.isCommitted()) {
          proto.setCommittedTs(ended.ts());
        } else {
          proto.setAbortedTs(ended.ts());
        }
      }
    }
    return proto.build().toByteArray();
  }

  /**
   * Decodes a state.
   *
   * @throws MalformedCommandException if the bytes are no state
   */
  static TransactionState decode(byte[] bytes) {
    TransactionRecordProto proto;
    try {
      proto = TransactionRecordProto.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedCommandException(
          "cannot decode a transaction from " + bytes.length + " bytes: " + e.getMessage(), e);
    }
    return switch (proto.getStateCase()) {
      case PREPARED -> {
        PreparedProto prepared = proto.getPrepared();
        yield new Prepared(
            prepared.getPreparedTs(),
            prepared.getExpireAt(),
            prepared.getLifeMillis(),
            RequestDecoder.toPrepare(prepared.getPrepare()));
      }
      case COMMITTED_TS -> new Ended(true, proto.getCommittedTs(), proto.getParticipantsList());
      case ABORTED_TS -> new Ended(false, proto.getAbortedTs(), proto.getParticipantsList());
      case STATE_NOT_SET ->
          throw new MalformedCommandException(
              "stored data is damaged: a transaction record is empty", null);
    };
  }
}
