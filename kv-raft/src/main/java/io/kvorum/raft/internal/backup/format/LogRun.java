// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Commits that were archived without a gap: a line of the file {@code END}.
 *
 * @param begin where its first log file begins
 * @param end everything up to here was durable
 */
public record LogRun(LogPosition begin, Commit end, HistoryName history) {

  public static NoteFile file(Path folder) {
    return new NoteFile(folder.resolve("END"), "kvorum-end 1");
  }

  public static LogRun decode(String line) {
    String[] words = NoteFile.words(line, 6);
    long[] numbers = Arrays.stream(words, 0, 5).mapToLong(Long::parseLong).toArray();
    return new LogRun(
        new LogPosition(numbers[0], numbers[1]),
        new Commit(numbers[4], new LogPosition(numbers[2], numbers[3])),
        HistoryName.decode(words[5]));
  }

  public String encode() {
    return encode(begin) + encode(end.position()) + end.timestamp() + " " + history.encode();
  }

  private static String encode(LogPosition position) {
    return position.term() + " " + position.index() + " ";
  }

  /** Whether the run contains the entry after this position. */
  boolean goesOnAfter(LogPosition position) {
    return Positions.leadsTo(begin, position) && Positions.isBehind(position, end.position());
  }
}
