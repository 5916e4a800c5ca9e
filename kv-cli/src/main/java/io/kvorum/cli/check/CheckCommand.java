// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.check;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.cli.backup.BucketOptions;
import io.kvorum.cli.text.Progress;
import io.kvorum.raft.ReplicaCheck;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.tools.BackupFiles;
import io.kvorum.store.check.StoreCheck;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv check}: one line for each part that was checked, and one for each problem. */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    description = "Verifies a stopped node, a closed store, a backup or a backup folder.",
    footer = {
      "",
      "Reads every record and compares every checksum; changes nothing.",
      "For backups it prints the spans of time that can be restored.",
      "Exit code: 0 sound, 1 broken or a group is behind, 2 it cannot be checked."
    })
public final class CheckCommand implements Callable<Integer> {

  private static final int SOUND = 0;
  private static final int BROKEN = 1;

  @Parameters(
      paramLabel = "DIR",
      description = "the directory of a store, of a replica, or of backups")
  private String typedDir = "";

  @Mixin private BucketOptions bucket = new BucketOptions();

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    return bucket.in(typedDir, this::check);
  }

  private int check(Path dir) {
    CommandSpec command = spec;
    if (command == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    PrintWriter out = command.commandLine().getOut();
    try {
      if (BackupFolder.holdsBackups(dir)) {
        return backups(out, dir);
      } else if (BackupFiles.isBucket(dir)) {
        throw new InvalidArgumentException("there is no backup in " + dir);
      }
      return print(out, stores(dir));
    } catch (StoreCorruptException e) {
      return print(
          out, Map.of(dir, new StoreCheck.Report(0, 0, List.of(String.valueOf(e.getMessage())))));
    } catch (StoreFailedException
        | StoreLockedException
        | UnavailableException
        | InvalidArgumentException e) {
      // Access is denied or the read fails: that says nothing about the content.
      throw new ParameterException(command.commandLine(), String.valueOf(e.getMessage()), e);
    } finally {
      out.flush();
    }
  }

  private static Map<Path, StoreCheck.Report> stores(Path dir) {
    try (Progress progress = new Progress("checking", "records", -1)) {
      if (!ReplicaCheck.isReplica(dir)) {
        return Map.of(dir, StoreCheck.check(dir));
      }
      Map<Path, StoreCheck.Report> results = new LinkedHashMap<>();
      ReplicaCheck.check(dir).forEach(part -> results.put(part.path(), part.report()));
      return results;
    }
  }

  private static int backups(PrintWriter out, Path dir) {
    BackupReport report = BackupFolder.verify(dir);
    int code = print(out, report.results());
    report.warnings().forEach(warning -> out.println("warning: " + warning));
    report.spans().forEach(span -> out.println(dir + ": restores " + span));
    return code;
  }

  private static int print(PrintWriter out, Map<Path, StoreCheck.Report> results) {
    results.forEach((path, report) -> {
      if (report.isSound()) {
        out.printf(
            Locale.ROOT,
            path.endsWith("parts")
                ? "%s: sound, %d parts of large values, %d of them not in use%n"
                : "%s: sound, %d keys, %d versions%n",
            path,
            report.keys(),
            report.versions());
      }
      report.problems().forEach(problem -> out.println(path + ": broken: " + problem));
    });
    return results.values().stream().allMatch(StoreCheck.Report::isSound) ? SOUND : BROKEN;
  }
}
