// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import java.nio.ByteBuffer;

/**
 * Where the records of uploads are: the record of an upload, and behind it one for each of its
 * chunks or blobs, in order.
 *
 * @param space the first byte of their keys
 * @param piece the name of a chunk or blob in stored refusals, which must not change
 */
record UploadKeys(byte space, String piece) {

  /** Uploads whose bytes are records. */
  static final UploadKeys CHUNKS = new UploadKeys(RecordKeys.UPLOAD, "chunk");

  /** Uploads whose bytes are kept beside the log; the records refer to them. */
  static final UploadKeys BLOBS = new UploadKeys((byte) 'p', "part");

  private static final int UPLOAD_BYTES = 1 + Long.BYTES;

  /** The record of an upload. */
  byte[] upload(long upload) {
    return ByteBuffer.allocate(UPLOAD_BYTES).put(space).putLong(upload).array();
  }

  /** The record of one of its chunks or blobs. */
  byte[] pieceOf(long upload, long number) {
    return ByteBuffer.allocate(UPLOAD_BYTES + Long.BYTES)
        .put(space)
        .putLong(upload)
        .putLong(number)
        .array();
  }

  /** All records of an upload. */
  KeyRange all(long upload) {
    return KeyRange.of(upload(upload), upload(upload + 1)); // unsigned: behind the highest as well
  }

  /** Whether a key is that of an upload, and not of a chunk or blob. */
  static boolean isUpload(byte[] key) {
    return key.length == UPLOAD_BYTES;
  }
}
