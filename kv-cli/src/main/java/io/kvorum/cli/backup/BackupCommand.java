// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.backup;

import io.kvorum.cli.data.AddressOption;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.TimeoutOption;
import io.kvorum.cli.data.TlsFiles;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.tools.Wording;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv backup}: takes a full backup of a running cluster. */
@Command(
    name = "backup",
    mixinStandardHelpOptions = true,
    description = "Backs up all groups of a running cluster, with every acknowledged write.",
    footer = {
      "",
      "Backups share unchanged files. kv check verifies a backup, and kv restore creates a new"
          + " cluster from it.",
      "Exit code: 0 written, 1 it failed, 2 the options cannot be used."
    })
public final class BackupCommand implements Callable<Integer> {

  @Mixin private AddressOption at = new AddressOption();

  @Option(
      names = "--without-majority",
      description = "save what the node has, into a new folder; it may lack acknowledged writes")
  private boolean withoutMajority;

  @Mixin private TlsFiles tls = new TlsFiles();

  @Mixin private TimeoutOption timeout = new TimeoutOption();

  @Option(names = "--json", description = "print the result as JSON")
  private boolean json;

  @Parameters(paramLabel = "FOLDER", description = "a local folder or a bucket")
  private String typedFolder = "";

  @Mixin private BucketOptions bucket = new BucketOptions();

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    return bucket.in(typedFolder, this::backUp);
  }

  private int backUp(Path folder) {
    Terminal terminal = Terminal.of(spec);
    try (RunningMember member =
        RunningMember.reach(at.addresses(), tls.connector(), timeout.value(), null)) {
      Backup backup = member.backup(folder, !withoutMajority);
      terminal.print(line(backup, Instant.EPOCH, json));
      if (withoutMajority) {
        terminal.say("the backup was taken without a majority, and may lack acknowledged writes");
      }
      List<byte[]> lost = backup.lostKeys();
      if (!lost.isEmpty()) {
        terminal.say("the backup " + Wording.lacking(lost));
      }
    }
    return 0;
  }

  /** The epoch stands for no erasure. */
  static String line(Backup backup, Instant erased, boolean json) {
    long timestamp = backup.last().timestamp();
    boolean isErased = !erased.equals(Instant.EPOCH);
    if (!json) {
      return backup.path()
          + " holds everything up to commit "
          + timestamp
          + ", of "
          + backup.time()
          + (isErased ? ", and nothing that was deleted before " + erased : "");
    }
    JsonObject line =
        new JsonObject()
            .with("path", backup.path().toString())
            .with("timestamp", timestamp)
            .with("time", backup.time().toString());
    return (isErased ? line.with("erased_before", erased.toString()) : line).toString();
  }
}
