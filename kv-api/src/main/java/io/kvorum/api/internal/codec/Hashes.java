// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** New digests of the algorithms that every JVM has. */
public final class Hashes {

  private Hashes() {}

  public static MessageDigest sha256() {
    return of("SHA-256");
  }

  /** Only for protocols that demand it. */
  public static MessageDigest md5() {
    return of("MD5");
  }

  private static MessageDigest of(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JVM does not support " + algorithm, e);
    }
  }
}
