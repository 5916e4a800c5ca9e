// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats keys for messages. */
public final class KeyText {

  private static final int SHOWN_BYTES = 64;
  private static final HexFormat HEX = HexFormat.of();

  /** Without control characters, line breaks and the replacement of malformed input. */
  private static final Pattern TEXT = Pattern.compile("[^\\p{C}\\p{Zl}\\p{Zp}\\x{FFFD}]*");

  private static final Pattern STORED_KEY =
      Pattern.compile("^(the value of key )((?:[0-9a-f]{2})+)\\b");

  private static final Pattern SESSION = Pattern.compile("kvorum\\.session/[a-z]+/");

  private KeyText() {}

  /**
   * The first 64 {@linkplain #publicBytes public} bytes of a key. Text in UTF-8 is quoted. So is a
   * key that begins with text, such as the prefix of a map; its other bytes appear as {@code \x80}.
   * Any other key is shown in hex.
   */
  public static String of(byte[] key) {
    int length = Math.min(publicBytes(key), SHOWN_BYTES);
    String more = length < key.length ? "..." : "";
    Matcher start = TEXT.matcher(new String(key, 0, length, UTF_8));
    String text = start.lookingAt() ? start.group() : "";
    int textBytes = text.getBytes(UTF_8).length;
    if (textBytes < Math.min(2, length)) {
      return HEX.formatHex(key, 0, length) + more;
    }
    StringBuilder shown = new StringBuilder("\"").append(escaped(text));
    for (int i = textBytes; i < length; i++) {
      boolean isPrintable = key[i] >= ' ' && key[i] <= '~';
      shown.append(
          isPrintable ? escaped(Character.toString(key[i])) : "\\x" + HEX.toHexDigits(key[i]));
    }
    return shown + more + "\"";
  }

  /** The {@linkplain #publicBytes public} bytes of a key in hex. */
  public static String hex(byte[] key) {
    int length = publicBytes(key);
    return HEX.formatHex(key, 0, length) + (length < key.length ? "..." : "");
  }

  /**
   * How many bytes of a key a message or a log may show. The key of an HTTP session ends with the
   * session's id, which is as good as its user's password. The key of a stored record has a prefix
   * before it.
   */
  public static int publicBytes(byte[] key) {
    Matcher session =
        SESSION.matcher(new String(key, 0, Math.min(key.length, SHOWN_BYTES), ISO_8859_1));
    return session.find() ? session.end() : key.length;
  }

  /**
   * Rewrites the key in the refusal of an update. The state machine stores that message, so all
   * releases must build the same one, with the key in hex.
   */
  public static String inRefusal(String stored) {
    return STORED_KEY
        .matcher(stored)
        .replaceFirst(
            found -> Matcher.quoteReplacement(found.group(1) + of(HEX.parseHex(found.group(2)))));
  }

  private static String escaped(String text) {
    return text.replace("\\", "\\\\").replace("\"", "\\\"");
  }
}
