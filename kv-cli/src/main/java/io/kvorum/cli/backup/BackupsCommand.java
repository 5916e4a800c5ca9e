// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.backup;

import io.kvorum.cli.data.Times;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv backups}: lists, prunes and assigns a folder of backups. */
@Command(
    name = "backups",
    mixinStandardHelpOptions = true,
    description = "Lists, prunes or assigns a folder of backups.")
public final class BackupsCommand {

  @Spec private @Nullable CommandSpec spec;

  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      description = "Prints the backups of a folder, the oldest first.",
      footer = {"", "kv check verifies them, and prints the spans of time that can be restored."})
  int list(
      @Parameters(paramLabel = "FOLDER", description = "the folder of backups") String folder,
      @Mixin BucketOptions bucket,
      @Option(names = "--json", description = "print a line of JSON for each") boolean json) {
    return bucket.in(folder, path -> list(path, json));
  }

  private int list(Path folder, boolean json) {
    if (!BackupFolder.holdsBackups(folder)) {
      throw new InvalidInputException("there is no backup in " + folder);
    }
    Terminal terminal = Terminal.of(spec);
    boolean hasErased = false;
    for (Backup backup : BackupFolder.list(folder)) {
      Instant erased = BackupFolder.erasedBefore(backup.path());
      hasErased |= !erased.equals(Instant.EPOCH);
      terminal.print(BackupCommand.line(backup, erased, json));
    }
    if (hasErased && !json) {
      Instant erased = BackupFolder.erasedBefore(folder);
      terminal.print(
          erased.equals(Instant.EPOCH)
              ? "the folder holds erased data until kv backups prune deletes its older backups"
              : "the folder is free of data that was deleted before " + erased);
    }
    return 0;
  }

  @Command(
      name = "assign",
      mixinStandardHelpOptions = true,
      description = "Gives a folder to a restored copy of its cluster, or back to the original.",
      footer = {"", "Stop the backups of the other cluster first. Nothing is deleted."})
  int assign(
      @Parameters(index = "0", paramLabel = "FOLDER", description = "the folder of backups")
          String folder,
      @Parameters(
              index = "1",
              paramLabel = "HISTORY",
              description = "the id in the refused cluster's message")
          UUID history,
      @Mixin BucketOptions bucket) {
    return bucket.in(folder, path -> InvalidInputException.ifRefused(() -> assign(path, history)));
  }

  private int assign(Path folder, UUID history) {
    BackupFolder.assign(folder, history);
    Terminal.of(spec).print(folder + " now accepts the backups of history " + history);
    return 0;
  }

  @Command(
      name = "prune",
      mixinStandardHelpOptions = true,
      description = "Deletes old backups, and the kept commits that only they need.",
      footer = {
        "",
        "A backup stays if either option keeps it. The newest sound one always stays.",
        "Exit code: 0 done, 1 it failed, 2 the options cannot be used."
      })
  int prune(
      @Parameters(paramLabel = "FOLDER", description = "the folder of backups") String folder,
      @Mixin BucketOptions bucket,
      @Option(names = "--keep", paramLabel = "N", description = "keep the newest N of each group")
          @Nullable Integer keep,
      @Option(
              names = "--older-than",
              paramLabel = "AGE",
              description = "keep all restore points up to this age, such as 30d, 12h or 90min")
          @Nullable String olderThan) {
    if (keep == null && olderThan == null) {
      throw new InvalidInputException("specify --keep, --older-than, or both");
    }
    Duration age = olderThan == null ? Duration.ZERO : Times.age(olderThan);
    return bucket.in(folder, path -> prune(path, keep == null ? 1 : keep, age));
  }

  private int prune(Path folder, int keep, Duration age) {
    Terminal terminal = Terminal.of(spec);
    List<Path> deleted =
        InvalidInputException.ifRefused(() -> BackupFolder.prune(folder, keep, age));
    deleted.forEach(backup -> terminal.print("deleted " + backup));
    terminal.print(deleted.size() + " deleted, " + BackupFolder.list(folder).size() + " kept");
    return 0;
  }
}
