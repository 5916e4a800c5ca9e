// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.recover;

import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.tools.BackupFiles;
import io.kvorum.raft.internal.tools.ReplicaFiles;
import io.kvorum.raft.internal.tools.Wording;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Says whether backups have commits that a surviving replica lacks. It compares log positions: the
 * replica's log may hold more than its store has applied.
 *
 * @param group the additional group that is recovered alone; null for the whole node
 */
record BackupComparison(PrintWriter out, Path dir, @Nullable String group, Recovery recovery) {

  /**
   * Compares one folder, group by group.
   *
   * @throws InvalidInputException if it holds no backups
   */
  void tell(Path folder) {
    if (!BackupFolder.holdsBackups(folder)) {
      throw new InvalidInputException("there is no backup in " + folder);
    }
    try {
      boolean isOfAll = BackupFiles.restoresAllGroups(folder);
      boolean isNewer =
          tell(group, isOfAll ? BackupFiles.ofGroup(folder, group) : folder, recovery.last());
      if (isOfAll && group == null) {
        for (Map.Entry<String, LogPosition> additional : recovery.groups().entrySet()) {
          String name = additional.getKey();
          isNewer |= tell(name, BackupFiles.ofGroup(folder, name), additional.getValue());
        }
      }
      if (isNewer) {
        out.println(
            "A recovery loses those commits. To keep them, answer no, and use "
                + (group == null ? "kv restore." : "kv groups restore."));
      }
      if (isNewer && isOfAll && group == null) {
        BackupFiles.newestOfAllGroups(folder)
            .ifPresent(
                ts -> out.println("A restore of all groups reaches " + Wording.time(ts) + "."));
      }
    } catch (IOException e) {
      throw new KvException(
          "the backups in " + folder + " cannot be read: " + DiskError.reason(e), e);
    }
  }

  private boolean tell(@Nullable String additional, Path folder, LogPosition last)
      throws IOException {
    Optional<BackupFiles.End> found = BackupFiles.end(folder);
    if (found.isEmpty()) {
      return false;
    }
    BackupFiles.End kept = found.get();
    UUID history = ReplicaFiles.history(dir, additional);
    boolean isOther = history != null && kept.history() != null && !history.equals(kept.history());
    boolean isNewer = !isOther && kept.last().position().isAfter(last);
    out.printf(
        Locale.ROOT,
        "The backups in %s are %s: they end at entry %d of term %d, of %s.%n",
        folder,
        isOther
            ? "of another history than this replica"
            : isNewer ? "NEWER than this replica" : "not newer than this replica",
        kept.last().position().index(),
        kept.last().position().term(),
        Wording.time(kept.last().timestamp()));
    return isNewer;
  }
}
