// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import java.util.UUID;

/**
 * The history to which a backup or a run of commits belongs.
 *
 * @param root the id of the first history in its {@link Lineage}
 * @param beginTs its first timestamp, which orders the histories of a folder
 */
public record HistoryName(UUID root, UUID id, long beginTs) {

  /** Of a group below feature level 3. */
  public static final HistoryName NONE = new HistoryName(new UUID(0, 0), new UUID(0, 0), 0);

  public static HistoryName of(Lineage lineage) {
    return lineage
        .current()
        .map(last -> new HistoryName(lineage.histories().get(0).id(), last.id(), last.beginTs()))
        .orElse(NONE);
  }

  static HistoryName decode(String text) {
    String[] words = NoteFile.words(text, 3);
    return new HistoryName(
        UUID.fromString(words[0]), UUID.fromString(words[1]), Long.parseLong(words[2]));
  }

  String encode() {
    return root + " " + id + " " + beginTs;
  }

  public boolean isNone() {
    return equals(NONE);
  }
}
