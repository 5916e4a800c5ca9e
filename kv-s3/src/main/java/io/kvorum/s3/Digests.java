// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.internal.codec.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HexFormat;

/**
 * The hashes of an object's content.
 *
 * @param sha256 hexadecimal, as in a manifest
 * @param md5 Base64; the one checksum by which every server refuses a damaged upload
 */
record Digests(String sha256, String md5) {

  static Digests of(byte[] content) {
    return encode(Hashes.sha256().digest(content), Hashes.md5().digest(content));
  }

  /** Reads the stream to its end. */
  static Digests of(InputStream content) throws IOException {
    MessageDigest sha256 = Hashes.sha256();
    MessageDigest md5 = Hashes.md5();
    new DigestInputStream(new DigestInputStream(content, sha256), md5)
        .transferTo(OutputStream.nullOutputStream());
    return encode(sha256.digest(), md5.digest());
  }

  private static Digests encode(byte[] sha256, byte[] md5) {
    return new Digests(HexFormat.of().formatHex(sha256), Base64.getEncoder().encodeToString(md5));
  }
}
