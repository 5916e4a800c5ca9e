// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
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
    return encode(digest("SHA-256").digest(content), digest("MD5").digest(content));
  }

  /** Reads the stream to its end. */
  static Digests of(InputStream content) throws IOException {
    MessageDigest sha256 = digest("SHA-256");
    MessageDigest md5 = digest("MD5");
    new DigestInputStream(new DigestInputStream(content, sha256), md5)
        .transferTo(OutputStream.nullOutputStream());
    return encode(sha256.digest(), md5.digest());
  }

  private static Digests encode(byte[] sha256, byte[] md5) {
    return new Digests(HexFormat.of().formatHex(sha256), Base64.getEncoder().encodeToString(md5));
  }

  private static MessageDigest digest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JVM does not support " + algorithm, e);
    }
  }
}
