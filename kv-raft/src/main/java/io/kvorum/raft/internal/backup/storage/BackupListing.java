// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.fsm.checkpoint.CheckpointExport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the backups in a folder. A bucket cannot rename, so empty files beside a backup mark it as
 * unfinished; this package specifies them. A download of a bucket has them too.
 */
public final class BackupListing {

  /** The marks, in the order in which they are deleted. */
  public enum Mark {
    BEGUN,
    FINISHED,
    UNFINISHED;

    public Path of(Path backup) {
      return backup.resolveSibling(name().toLowerCase(Locale.ROOT) + "-" + backup.getFileName());
    }
  }

  private BackupListing() {}

  /** The finished backups, sound or not, in the order of their names. */
  public static List<Path> backups(Path folder) throws IOException {
    return names(folder).stream().filter(backup -> !isEmptyPrefix(backup)).toList();
  }

  /** As {@link #backups} with one request, so it may include {@link #isEmptyPrefix} names. */
  public static List<Path> names(Path folder) throws IOException {
    Set<Path> all = entries(folder);
    return all.stream()
        .filter(entry -> CheckpointExport.position(entry).isPresent() && !isUnfinished(entry, all))
        .toList();
  }

  /** Some servers still list a prefix whose objects are all deleted, but have old versions. */
  public static boolean isEmptyPrefix(Path backup) {
    return BackupStorage.isBucket(backup) && !Files.isDirectory(backup);
  }

  /** The backups that a mark hides. */
  public static List<Path> unfinished(Path folder) throws IOException {
    Set<Path> all = entries(folder);
    return all.stream()
        .map(entry -> String.valueOf(entry.getFileName()))
        .filter(name -> name.matches("(unfinished|begun)-checkpoint-\\d+_-?\\d+"))
        .map(name -> folder.resolve(name.substring(name.indexOf('-') + 1)))
        .distinct()
        .filter(backup -> isUnfinished(backup, all))
        .toList();
  }

  public static boolean isUnfinished(Path backup, Set<Path> beside) {
    return beside.contains(Mark.UNFINISHED.of(backup))
        || (beside.contains(Mark.BEGUN.of(backup)) && !beside.contains(Mark.FINISHED.of(backup)));
  }

  /*
   * A directory with the name of a mark is a copy in progress, and hides nothing. Neither does a mark
   * that an earlier download has left: the manifest is the last file that a backup gets.
   */
  private static boolean isMarkOnDisk(Path folder, String name) {
    Path backup = folder.resolve(name.substring(name.indexOf('-') + 1));
    return Files.isRegularFile(folder.resolve(name))
        && Files.notExists(CheckpointExport.manifest(backup));
  }

  private static Set<Path> entries(Path folder) throws IOException {
    Set<Path> all = new TreeSet<>();
    BackupStorage.of(folder)
        .names(
            folder,
            "",
            name -> {
              Path entry = folder.resolve(name);
              if (!name.startsWith("unfinished-")
                  || BackupStorage.isBucket(folder)
                  || isMarkOnDisk(folder, name)) {
                all.add(entry);
              }
            });
    all.remove(folder);
    return all;
  }
}
