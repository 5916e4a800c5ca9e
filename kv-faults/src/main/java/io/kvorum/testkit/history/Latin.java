// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import org.jspecify.annotations.Nullable;

/**
 * Converts between bytes and the strings of a history, with one char per byte.
 *
 * <p>Example: {@link RecordedCall}.
 */
public final class Latin {

  private Latin() {}

  /** Returns the text of these bytes. */
  public static String text(byte[] bytes) {
    return new String(bytes, ISO_8859_1);
  }

  /** Returns the text of these bytes; null for null. */
  public static @Nullable String textOrNull(byte @Nullable [] bytes) {
    return bytes == null ? null : text(bytes);
  }

  /**
   * Returns the bytes of this text.
   *
   * @throws IllegalArgumentException if the text has a char above 255
   */
  public static byte[] bytes(String text) {
    byte[] bytes = text.getBytes(ISO_8859_1);
    if (!text.equals(new String(bytes, ISO_8859_1))) {
      throw new IllegalArgumentException("the text has characters outside ISO-8859-1: " + text);
    }
    return bytes;
  }
}
