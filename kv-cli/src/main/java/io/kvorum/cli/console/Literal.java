// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import io.kvorum.api.Codec;
import io.kvorum.cli.text.Shown;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stored data as the page shows it, and as its lookups read it. Different values look different:
 * they have the escapes of {@link Shown#text}, also for invisible characters, and quotes wherever
 * the bare text would mislead.
 */
final class Literal {
  static final String NULL = "null";

  private static final Pattern INVISIBLE = Pattern.compile("[[\\p{Cf}\\p{Zs}]&&[^ ]]");

  private Literal() {}

  /** The start of a text, or of the JSON of another tree. */
  static @Nullable String ofValue(@Nullable Object value, int length) {
    return value instanceof String text ? of(text, length) : Answers.text(value, length);
  }

  static String of(String text, int length) {
    return quoted(Shown.text(Answers.cut(text, length)));
  }

  /** The start of a key or value. */
  static String ofBytes(byte[] value, int length) {
    if (value.length <= length) {
      return quoted(Shown.bytes(value));
    }
    int end = length;
    while (end > length - 3 && (value[end] & 0xC0) == 0x80) {
      end--; // within a character of UTF-8
    }
    return quoted(Shown.bytes(Arrays.copyOf(value, end)) + Answers.ELLIPSIS);
  }

  private static String quoted(String shown) {
    String text = INVISIBLE.matcher(shown).replaceAll(found -> escape(found.group()));
    boolean isPlain =
        !text.isEmpty()
            && !text.equals(NULL)
            && !text.startsWith("\"")
            && text.equals(text.strip());
    return isPlain ? text : '"' + text + '"';
  }

  /* With doubled backslashes, as a replacement needs them. */
  private static String escape(String character) {
    return character.length() == 1
        ? "\\\\u" + HexFormat.of().toHexDigits(character.charAt(0))
        : HexFormat.of().withPrefix("\\\\x").formatHex(Codec.utf8().encode(character));
  }

  /** The bytes that are shown as this text, which may have spaces around it. */
  static byte[] readBytes(String shown) {
    String text = shown.strip();
    boolean isQuoted = text.length() > 1 && text.startsWith("\"") && text.endsWith("\"");
    return Shown.read(isQuoted ? text.substring(1, text.length() - 1) : text);
  }

  static String read(String shown) {
    return Codec.utf8().decode(readBytes(shown));
  }
}
