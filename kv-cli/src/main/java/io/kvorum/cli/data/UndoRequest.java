// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.text.CommandText;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of one {@code kv undo}.
 *
 * @param before the timestamp to go back to
 * @param until the timestamp at which the mistake ends; 0 if none is named
 * @param journal limits the undo to the writes of an import
 * @param source the options that name backups
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record UndoRequest(
    byte[] prefix,
    long before,
    long until,
    boolean overwrites,
    @Nullable Path journal,
    List<String> source) {

  /** The words after {@code kv}. */
  public List<String> words() {
    String text = new String(prefix, UTF_8);
    List<String> words = new ArrayList<>(List.of("undo"));
    words.addAll(
        text.matches("(?!-)[\\w/.:-]*")
            ? List.of("--prefix", text)
            : List.of("--keys", "hex", "--prefix", HexFormat.of().formatHex(prefix)));
    words.addAll(List.of("--timestamp", Long.toString(before)));
    words.addAll(until == 0 ? List.of() : List.of("--until", Long.toString(until)));
    words.addAll(overwrites ? List.of("--overwrite") : List.of());
    words.addAll(journal == null ? List.of() : List.of("--journal", journal.toString()));
    words.addAll(source);
    return words;
  }

  /**
   * Whether this undo leaves nothing half done that an undo with these {@link #words} has begun.
   */
  public boolean completes(List<String> begun) {
    if (overwrites && until == 0) {
      return true;
    } else if (begun.contains("--journal") != (journal != null)) {
      return false;
    }
    long end = timestamp(begun, "--until");
    // The newest state of backups moves on, and is restored without an end.
    boolean isFromBackups = until == 0 && !source.isEmpty() && begun.contains("--backups");
    return (isFromBackups || before == timestamp(begun, "--timestamp"))
        && (end == 0 ? until == 0 : until >= end);
  }

  private static long timestamp(List<String> words, String option) {
    int at = words.indexOf(option);
    return at < 0 ? 0 : Long.parseLong(words.get(at + 1));
  }

  /** The command for a message. */
  @Override
  public String toString() {
    return CommandText.of(words());
  }
}
