// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.fsm.wire.WireProto.SessionRecordProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * The stored state of a session, besides its outcomes.
 *
 * @param expireAt the time from which the session is unknown, if it gives no sign of life before
 * @param highest the highest sequence that was carried out; 0: none
 * @param floor the lowest sequence that may still be carried out, or asked for
 */
public record SessionState(long timeToLiveMillis, long expireAt, long highest, long floor) {

  /** The bytes of a state. */
  public byte[] encode() {
    return SessionRecordProto.newBuilder()
        .setTimeToLiveMillis(timeToLiveMillis)
        .setExpireAt(expireAt)
        .setHighest(highest)
        .setFloor(floor)
        .build()
        .toByteArray();
  }

  /**
   * Decodes a state.
   *
   * @throws MalformedCommandException if the bytes are no state
   */
  public static SessionState decode(byte[] bytes) {
    try {
      SessionRecordProto proto = SessionRecordProto.parseFrom(bytes);
      return new SessionState(
          proto.getTimeToLiveMillis(), proto.getExpireAt(), proto.getHighest(), proto.getFloor());
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedCommandException(
          "cannot decode a session from " + bytes.length + " bytes: " + e.getMessage(), e);
    }
  }
}
