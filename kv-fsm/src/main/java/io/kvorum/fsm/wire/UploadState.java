// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.fsm.wire.WireProto.UploadRecordProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * The stored state of a value that is, or was, written in pieces, besides its chunks.
 *
 * @param expireAt the time from which the upload is given up, if it makes no progress before; 0: it
 *     is finished
 * @param chunks how many there are
 * @param length bytes of all chunks
 * @param checksum of all chunks
 */
public record UploadState(long idleMillis, long expireAt, long chunks, long length, int checksum) {

  /** Whether the upload belongs to a version of a key. */
  public boolean isFinished() {
    return expireAt == 0;
  }

  /** This state as finished, belonging to a version. */
  public UploadState finished() {
    return new UploadState(idleMillis, 0, chunks, length, checksum);
  }

  /** The bytes of a state. */
  public byte[] encode() {
    return UploadRecordProto.newBuilder()
        .setIdleMillis(idleMillis)
        .setExpireAt(expireAt)
        .setChunks(chunks)
        .setLength(length)
        .setChecksum(checksum)
        .build()
        .toByteArray();
  }

  /**
   * Decodes a state.
   *
   * @throws MalformedCommandException if the bytes are no state
   */
  public static UploadState decode(byte[] bytes) {
    try {
      UploadRecordProto proto = UploadRecordProto.parseFrom(bytes);
      return new UploadState(
          proto.getIdleMillis(),
          proto.getExpireAt(),
          proto.getChunks(),
          proto.getLength(),
          proto.getChecksum());
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedCommandException(
          "cannot decode an upload from " + bytes.length + " bytes: " + e.getMessage(), e);
    }
  }
}
