// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.fsm.wire.WireProto.LeaseRecordProto;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * The stored state of a lease, besides its keys.
 *
 * @param owner as in its first request
 * @param expireAt 0 once it has ended
 * @param dueTs when the lease is checked next
 * @param sequence of its last request
 * @param keys how many keys the lease has
 */
public record LeaseState(
    long timeToLiveMillis,
    String owner,
    long expireAt,
    long dueTs,
    long sequence,
    int keys,
    List<Notice> notices) {

  /**
   * A change of an entry that its owner may not know yet.
   *
   * @param sequence the first request whose reply reports the change
   */
  public record Notice(StepResult state, long sequence) {}

  /** The bytes of a state. */
  public byte[] encode() {
    LeaseRecordProto.Builder proto =
        LeaseRecordProto.newBuilder()
            .setTimeToLiveMillis(timeToLiveMillis)
            .setOwner(owner)
            .setExpireAt(expireAt)
            .setDueTs(dueTs)
            .setSequence(sequence)
            .setKeys(keys);
    for (Notice notice : notices) {
      proto.addNotices(LeaseWire.toProto(notice.state())).addNoticeSequences(notice.sequence());
    }
    return proto.build().toByteArray();
  }

  /**
   * Decodes a state.
   *
   * @throws MalformedCommandException if the bytes are no state
   */
  public static LeaseState decode(byte[] bytes) {
    LeaseRecordProto proto;
    try {
      proto = LeaseRecordProto.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedCommandException(
          "cannot decode a lease from " + bytes.length + " bytes: " + e.getMessage(), e);
    }
    if (proto.getNoticesCount() != proto.getNoticeSequencesCount()) {
      throw new MalformedCommandException(
          "stored data is damaged: a lease record lacks a sequence number", null);
    }
    List<Notice> notices = new ArrayList<>(proto.getNoticesCount());
    for (int i = 0; i < proto.getNoticesCount(); i++) {
      notices.add(new Notice(LeaseWire.toResult(proto.getNotices(i)), proto.getNoticeSequences(i)));
    }
    return new LeaseState(
        proto.getTimeToLiveMillis(),
        proto.getOwner(),
        proto.getExpireAt(),
        proto.getDueTs(),
        proto.getSequence(),
        proto.getKeys(),
        notices);
  }
}
