// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.backup;

import io.kvorum.cli.data.AddressOption;
import io.kvorum.cli.data.GroupOption;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TlsFiles;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.tools.Wording;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv backup}: copies the applied state of a running replica. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    description = "Backs up the first group of a running cluster, another one, or all groups.",
    footer = {
      "",
      "Backups are incremental. kv check verifies a backup, and kv restore creates a new"
          + " cluster from it.",
      "Exit code: 0 written, 1 it failed and nothing of it stays, 2 the options cannot be used."
    })
public final class BackupCommand implements Callable<Integer> {

  @Mixin private AddressOption at = new AddressOption();

  @Mixin private GroupOption group = new GroupOption();

  @Option(names = "--sharded", description = "back up all groups at one restore point")
  private boolean sharded;

  @Mixin private TlsFiles tls = new TlsFiles();

  @Option(names = "--json", description = "print the result as JSON")
  private boolean json;

  @Parameters(paramLabel = "FOLDER", description = "a local folder or a bucket, one for each group")
  private String typedFolder = "";

  @Mixin private BucketOptions bucket = new BucketOptions();

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    if (sharded && group.name() != null) {
      throw new InvalidInputException(
          "--sharded covers all groups, so it cannot be combined with --group");
    }
    return bucket.in(typedFolder, this::backUp);
  }

  private int backUp(Path folder) {
    Terminal terminal = Terminal.of(spec);
    try (RunningMember member =
        RunningMember.reach(at.addresses(), tls.connector(), group.name())) {
      if (sharded) {
        Instant moment = member.backupAll(folder);
        terminal.print(
            json
                ? new JsonObject()
                    .with("path", folder.toString())
                    .with("time", moment.toString())
                    .toString()
                : folder + " holds all groups as of " + moment);
        return 0;
      }
      Backup backup = member.backup(folder);
      terminal.print(line(backup, json));
      Set<String> others = member.hostedGroups();
      if (group.name() == null && !others.isEmpty()) {
        terminal.say("the backup lacks the groups " + others + "; --sharded backs up all groups");
      }
      List<byte[]> lost = backup.lostKeys();
      if (!lost.isEmpty()) {
        terminal.say("the backup " + Wording.lacking(lost));
      }
    }
    return 0;
  }

  static String line(Backup backup, boolean json) {
    long timestamp = backup.last().timestamp();
    return json
        ? new JsonObject()
            .with("path", backup.path().toString())
            .with("timestamp", timestamp)
            .with("time", backup.time().toString())
            .toString()
        : backup.path() + " holds everything up to commit " + timestamp + ", of " + backup.time();
  }
}
