// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.StoreCorruptException;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/**
 * An operator has given a folder to a history: a line of the file {@code OWNER}.
 *
 * @param newestTs when the folder's newest history began; a later history ends the assignment
 */
public record Assignment(UUID history, long newestTs) {

  private static NoteFile file(Path folder) {
    return new NoteFile(folder.resolve("OWNER"), "kvorum-owner 1");
  }

  /** The assignments of a folder, the oldest first. */
  static List<Assignment> read(Path folder) throws IOException {
    try {
      return file(folder).read(Assignment::decode);
    } catch (StoreCorruptException e) {
      throw new StoreCorruptException(
          e.getMessage() + "; delete that file, and run 'kv backups assign' again", e);
    }
  }

  /** Durable on return. */
  public static void write(Path folder, List<Assignment> all) throws IOException {
    file(folder).write(all.stream().map(each -> each.history + " " + each.newestTs).toList());
  }

  private static Assignment decode(String line) {
    String[] words = NoteFile.words(line, 2);
    return new Assignment(UUID.fromString(words[0]), Long.parseLong(words[1]));
  }
}
