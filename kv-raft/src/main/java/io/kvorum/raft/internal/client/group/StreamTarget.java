// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.fsm.wire.Request;

/** The destination of a value that comes as a stream. */
interface StreamTarget {

  /** Called before a value is sent that has been read into memory completely. */
  default void onBuffered(byte[] value) {}

  /** Takes a short value in one piece. */
  Request whole(byte[] value);

  /**
   * Takes the whole upload.
   *
   * @param pieces how many chunks or blobs there are
   * @param length of the value in bytes
   * @param checksum of the chunks, or of the references to blobs
   */
  Request finish(long upload, long pieces, long length, int checksum);
}
