// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import java.io.ByteArrayOutputStream;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Text that a terminal displays without interpreting it. Control characters, and those that change
 * the order in which text is shown, are written as escapes.
 */
public final class Shown {

  private static final Pattern ESCAPE =
      Pattern.compile("\\\\([\\\\nrt]|x\\p{XDigit}{2}|u\\p{XDigit}{4})");

  private Shown() {}

  /** A number with its noun, such as "1 row" or "2 rows". */
  public static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  /** Keys and values: as text, a byte that belongs to no character as {@code \xff}. */
  public static String bytes(byte[] bytes) {
    String text = ByteForm.TEXT.write(bytes);
    if (text != null) {
      return text(text);
    }
    StringBuilder shown = new StringBuilder();
    for (byte each : bytes) {
      if (each >= ' ' && each < 0x7F && each != '\\') {
        shown.append((char) each);
      } else {
        shown.append("\\x").append(HexFormat.of().toHexDigits(each));
      }
    }
    return shown.toString();
  }

  /** Text with escapes as Java has them; a backslash is doubled, so that it can be read back. */
  public static String text(String text) {
    StringBuilder shown = new StringBuilder(text.length() + 8);
    text.codePoints()
        .forEach(each -> {
          switch (each) {
            case '\\' -> shown.append("\\\\");
            case '\n' -> shown.append("\\n");
            case '\r' -> shown.append("\\r");
            case '\t' -> shown.append("\\t");
            default -> {
              if (isObeyed(each)) {
                shown.append(escape(each));
              } else {
                shown.appendCodePoint(each);
              }
            }
          }
        });
    return shown.toString();
  }

  /** As {@link #text}, for a message whose keys are escaped already: a backslash stays single. */
  public static String sentence(String text) {
    return json(text).replace("\n", "\\n");
  }

  /**
   * The bytes that were shown as this text.
   *
   * @throws IllegalArgumentException if a backslash begins no escape
   */
  public static byte[] read(String shown) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Matcher escape = ESCAPE.matcher(shown);
    int from = 0;
    for (int at = shown.indexOf('\\'); at >= 0; at = shown.indexOf('\\', from)) {
      if (!escape.region(at, shown.length()).lookingAt()) {
        throw new IllegalArgumentException(
            "invalid escape; a backslash must begin one of \\\\ \\n \\r \\t \\xff \\u00ff");
      }
      bytes.writeBytes(ByteForm.TEXT.read(shown.substring(from, at)));
      from = escape.end();
      int number = HexFormat.fromHexDigits(shown, at + 2, from);
      switch (shown.charAt(at + 1)) {
        case 'n' -> bytes.write('\n');
        case 'r' -> bytes.write('\r');
        case 't' -> bytes.write('\t');
        case 'x' -> bytes.write(number);
        case 'u' -> bytes.writeBytes(ByteForm.TEXT.read(Character.toString(number)));
        default -> bytes.write('\\');
      }
    }
    bytes.writeBytes(ByteForm.TEXT.read(shown.substring(from)));
    return bytes.toByteArray();
  }

  /**
   * JSON for a terminal or a file. JSON has characters like these only within strings, so each can
   * be written as an escape wherever it stands.
   */
  public static String json(String json) {
    int plain = 0;
    while (plain < json.length() && (json.charAt(plain) == '\n' || !isObeyed(json.charAt(plain)))) {
      plain++;
    }
    if (plain == json.length()) {
      return json;
    }
    StringBuilder shown = new StringBuilder(json.length() + 8);
    json.codePoints()
        .forEach(each -> {
          if (isObeyed(each) && each != '\n') {
            shown.append(escape(each));
          } else {
            shown.appendCodePoint(each);
          }
        });
    return shown.toString();
  }

  private static boolean isObeyed(int codePoint) {
    int type = Character.getType(codePoint);
    return type == Character.CONTROL
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR
        || (codePoint >= 0x202A && codePoint <= 0x202E)
        || (codePoint >= 0x2066 && codePoint <= 0x2069)
        || codePoint == 0x200E
        || codePoint == 0x200F
        || codePoint == 0x061C;
  }

  /* All escaped characters are below U+10000. */
  private static String escape(int codePoint) {
    return String.format(Locale.ROOT, "\\u%04x", codePoint);
  }
}
