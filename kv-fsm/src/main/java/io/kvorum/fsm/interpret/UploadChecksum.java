// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The checksum of a value that is written in pieces: a chain, so that it can be resumed after any
 * chunk, and finds chunks that are damaged, missing, doubled or in another order. The checksum of
 * no chunks is 0; with one more chunk it is the CRC32C of the checksum so far, four bytes, and the
 * chunk.
 */
public final class UploadChecksum {

  private UploadChecksum() {}

  /** The checksum of one chunk more. */
  public static int next(int soFar, byte[] chunk) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(soFar).flip());
    crc.update(chunk, 0, chunk.length);
    return (int) crc.getValue();
  }
}
