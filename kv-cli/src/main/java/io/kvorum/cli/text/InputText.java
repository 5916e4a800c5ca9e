// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.jspecify.annotations.Nullable;

/** Decodes a file: by its byte-order mark, or else by the named charset, or else as UTF-8. */
public final class InputText {

  /** Stands for bytes that could not be decoded. No decoder produces this unpaired surrogate. */
  private static final char UNDECODED = '\uDFFF';

  private InputText() {}

  /**
   * The text behind a byte-order mark. Bytes that are not of the encoding become a character that
   * {@link #isUndecoded} finds, so that the reader can name the line.
   *
   * @param charset that of a file without a mark; null for UTF-8
   */
  public static BufferedReader open(InputStream file, @Nullable Charset charset)
      throws IOException {
    BOMInputStream in =
        BOMInputStream.builder()
            .setInputStream(file)
            .setByteOrderMarks(
                ByteOrderMark.UTF_8,
                ByteOrderMark.UTF_16BE,
                ByteOrderMark.UTF_16LE,
                ByteOrderMark.UTF_32BE,
                ByteOrderMark.UTF_32LE)
            .get();
    Charset found =
        in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : requireNonNullElse(charset, UTF_8);
    return new BufferedReader(
        new InputStreamReader(
            in,
            found
                .newDecoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .onUnmappableCharacter(CodingErrorAction.REPLACE)
                .replaceWith(String.valueOf(UNDECODED))),
        1 << 16);
  }

  /** Whether a part of this text could not be decoded. */
  public static boolean isUndecoded(String text) {
    for (int at = text.indexOf(UNDECODED); at >= 0; at = text.indexOf(UNDECODED, at + 1)) {
      if (at == 0 || !Character.isHighSurrogate(text.charAt(at - 1))) {
        return true;
      }
    }
    return false;
  }
}
