// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the text of a file, whatever program has saved it: a byte-order mark says how it is
 * encoded, UTF-16 is also recognised without a mark, and everything else is UTF-8.
 */
public final class InputText {

  private static final Charset UTF_32BE = Charset.forName("UTF-32BE");
  private static final Charset UTF_32LE = Charset.forName("UTF-32LE");
  private static final int LOOK_BYTES = 4096;

  /** Stands for bytes that could not be decoded. No decoder produces this unpaired surrogate. */
  private static final char UNDECODED = '\uDFFF';

  private InputText() {}

  /** U+FEFF at the start of a file, in the encoding of the file. */
  private record Mark(Charset charset) {

    private static final String TEXT = "\uFEFF";

    /* The mark of UTF-32LE comes first, because it begins with the mark of UTF-16LE. */
    static final List<Mark> ALL =
        Stream.of(UTF_32BE, UTF_32LE, UTF_8, UTF_16BE, UTF_16LE).map(Mark::new).toList();

    int length() {
      return TEXT.getBytes(charset).length;
    }

    boolean begins(byte[] file) {
      return file.length >= length()
          && Arrays.equals(Arrays.copyOf(file, length()), TEXT.getBytes(charset));
    }
  }

  /**
   * The text behind a byte-order mark. Bytes that are not of the encoding become a character that
   * {@link #isUndecoded} finds, so that the reader can name the line.
   *
   * @param charset how the file is encoded, whatever it looks like; null to find out
   */
  public static BufferedReader open(InputStream file, @Nullable Charset charset)
      throws IOException {
    // A BufferedInputStream calls available(), which fails on a pipe from Files.newInputStream.
    PushbackInputStream in = new PushbackInputStream(file, LOOK_BYTES);
    byte[] start = in.readNBytes(LOOK_BYTES);
    in.unread(start);
    Charset found = charset == null ? withoutMark(start) : charset;
    for (Mark mark : Mark.ALL) {
      if (mark.begins(start) && (charset == null || charset.equals(mark.charset))) {
        in.skipNBytes(mark.length());
        found = mark.charset;
        break;
      }
    }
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

  /* In UTF-16 most text has a zero in each second byte, and UTF-8 has none in any. */
  private static Charset withoutMark(byte[] start) {
    int[] zeros = new int[2];
    for (int i = 0; i < start.length; i++) {
      zeros[i % 2] += start[i] == 0 ? 1 : 0;
    }
    int many = start.length / 8;
    if (zeros[0] > many && zeros[1] == 0) {
      return UTF_16BE;
    }
    return zeros[1] > many && zeros[0] == 0 ? UTF_16LE : UTF_8;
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
