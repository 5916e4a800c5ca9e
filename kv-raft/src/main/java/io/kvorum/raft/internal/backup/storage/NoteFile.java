// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.zip.CRC32C;

/**
 * A short text file with a checksum, which is replaced as a whole. The parent package specifies the
 * bytes.
 *
 * @param head its first line: kind and version
 */
public record NoteFile(Path path, String head) {

  /**
   * Reads and decodes the lines between head and checksum; none if the file is missing.
   *
   * @throws StoreCorruptException if it was cut or changed
   * @throws StoreFailedException if a later release has written it
   */
  public <T> List<T> read(Function<String, T> decoder) throws IOException {
    String text = text(path).orElse(null);
    if (text == null) {
      return List.of();
    }
    String body = text.substring(0, text.lastIndexOf('\n', text.length() - 2) + 1);
    if (body.isEmpty() || !text.equals(body + checksum(body) + "\n")) {
      throw new StoreCorruptException(path + " was truncated or modified", null);
    } else if (!body.startsWith(head + "\n")) {
      throw laterFormat(path);
    }
    try {
      return body.lines().skip(1).map(decoder).toList();
    } catch (IllegalArgumentException e) {
      throw new StoreCorruptException(path + " is damaged: " + e.getMessage(), e);
    }
  }

  /** The content of a file that is replaced as a whole; empty if it is missing. */
  public static Optional<String> text(Path file) throws IOException {
    try {
      return Optional.of(new String(BackupStorage.of(file).read(file), ISO_8859_1));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Durable on return. */
  public void write(List<String> lines) throws IOException {
    StringBuilder body = new StringBuilder(head).append('\n');
    lines.forEach(line -> body.append(line).append('\n'));
    BackupStorage.of(path)
        .replace(path, (body + checksum(body.toString()) + "\n").getBytes(ISO_8859_1));
  }

  /** Splits a line at its first spaces; the last word is the rest of it. */
  public static String[] words(String line, int count) {
    String[] words = line.split(" ", count);
    if (words.length != count) {
      throw new IllegalArgumentException(
          "malformed file in the backup folder: a line has fewer than " + count + " fields");
    }
    return words;
  }

  public static String checksum(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(ISO_8859_1));
    return Long.toHexString(crc.getValue());
  }

  public static StoreFailedException laterFormat(Path file) {
    return new StoreFailedException(
        file
            + " has a format that this release of Kvorum does not know; use the release that"
            + " wrote it, or a later one",
        null);
  }
}
