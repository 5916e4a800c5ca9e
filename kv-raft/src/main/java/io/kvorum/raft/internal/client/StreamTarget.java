// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.fsm.wire.Request;

/** What becomes of a value that comes as a stream. */
interface StreamTarget {

  /** Takes a short value as one. */
  Request whole(byte[] value);

  /**
   * Takes all that was uploaded.
   *
   * @param pieces how many chunks or parts there are
   * @param length of the value in bytes
   * @param checksum of the chunks, or of the references to parts
   */
  Request finish(long upload, long pieces, long length, int checksum);
}
