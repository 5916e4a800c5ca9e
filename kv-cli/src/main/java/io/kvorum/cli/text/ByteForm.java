// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** How a key or a value is written as text. */
public enum ByteForm {
  /** UTF-8. */
  TEXT,
  /** Two digits a byte. */
  HEX,
  /** As RFC 4648 says, with or without padding. */
  BASE64;

  /** A Unicode noncharacter, which editors drop: bytes that contain it are not written as text. */
  private static final char NONCHARACTER = '\uFFFF';

  /** These bytes in this form; null if they are not text and this form is {@link #TEXT}. */
  public @Nullable String write(byte[] bytes) {
    return switch (this) {
      case TEXT -> text(bytes);
      case HEX -> HexFormat.of().formatHex(bytes);
      case BASE64 -> Base64.getEncoder().encodeToString(bytes);
    };
  }

  private static @Nullable String text(byte[] bytes) {
    try {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.indexOf(NONCHARACTER) < 0 ? text : null;
    } catch (CharacterCodingException e) {
      return null;
    }
  }

  /**
   * The bytes that this text stands for.
   *
   * @throws IllegalArgumentException if the text is not of this form; the message says why
   */
  public byte[] read(String text) {
    return switch (this) {
      case TEXT -> encoded(text);
      case HEX -> hex(text.strip());
      case BASE64 -> base64(text.strip());
    };
  }

  private static byte[] encoded(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))
          && Character.isBmpCodePoint(text.codePointAt(i++))) {
        throw new IllegalArgumentException(
            "the text contains an incomplete Unicode character (a lone surrogate)");
      }
    }
    return text.getBytes(UTF_8);
  }

  private static byte[] hex(String text) {
    String digits = text.startsWith("0x") || text.startsWith("0X") ? text.substring(2) : text;
    try {
      return HexFormat.of().parseHex(digits);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the text is not hex; write two digits (0-9, a-f) for each byte", e);
    }
  }

  private static byte[] base64(String text) {
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("the text is not Base64", e);
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
