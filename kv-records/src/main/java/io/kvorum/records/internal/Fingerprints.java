// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.Codec;
import io.kvorum.api.internal.codec.Hashes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.UUID;

/** Hashes to 64 bits. Each instance has its own salt, so a collision does not recur. One thread. */
public final class Fingerprints {

  private final byte[] salt = Codec.uuid().encode(UUID.randomUUID());
  private final MessageDigest digest = Hashes.sha256();

  public long of(byte[]... parts) {
    digest.update(salt);
    for (byte[] part : parts) {
      digest.update(Codec.int32().encode(part.length));
      digest.update(part);
    }
    return ByteBuffer.wrap(digest.digest()).getLong();
  }
}
