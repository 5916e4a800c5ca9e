// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;

/** SHA-256, for versions of entries and checksums of page tokens. */
public final class Digest {

  private Digest() {}

  /** The first {@code length} bytes of the hash of the parts, each preceded by its length. */
  public static byte[] of(int length, byte[]... parts) {
    MessageDigest digest = Hashes.sha256();
    for (byte[] part : parts) {
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(part.length).array());
      digest.update(part);
    }
    return Arrays.copyOf(digest.digest(), length);
  }
}
