// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.backup;

import io.kvorum.api.Commit;
import io.kvorum.cli.data.Times;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Terminal;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.KvNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv restore}: makes a replica's data directory from a backup. */
@Command(
    name = "restore",
    mixinStandardHelpOptions = true,
    description = "Restores a backup into the data directory of a new cluster's first node.",
    footer = {
      "",
      "Stop the old cluster. Start this node with the seeds of all nodes, and then the others on"
          + " empty directories. Nothing that exists is overwritten.",
      "Exit code: 0 restored, 1 a backup is damaged or it failed, 2 the options cannot be used."
    })
public final class RestoreCommand implements Callable<Integer> {

  @Parameters(
      index = "0",
      paramLabel = "BACKUP",
      description = "a folder of backups, one backup in it, or a file with a backup stream")
  private String source = "";

  @Mixin private BucketOptions bucket = new BucketOptions();

  @Parameters(
      index = "1",
      paramLabel = "DIR",
      description = "the new data directory; missing, or empty")
  private Path dir = Path.of("");

  @Option(names = "--id", paramLabel = "NAME", description = "name of the replica (default: n1)")
  private String id = "n1";

  @Option(
      names = "--address",
      paramLabel = "HOST:PORT",
      description = "where it will listen (default: 127.0.0.1 and any free port)")
  private @Nullable String address;

  @Option(names = "--cluster", paramLabel = "NAME", description = "name of the new cluster")
  private @Nullable String cluster;

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description = "restore the state of this time, such as 2026-05-31T18:30:00Z")
  private @Nullable String time;

  @Option(
      names = "--timestamp",
      paramLabel = "TS",
      description = "restore the state of this commit timestamp")
  private @Nullable Long timestamp;

  @Option(names = "--json", description = "print the result as JSON")
  private boolean json;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    return bucket.in(source, this::restore);
  }

  private int restore(Path backup) {
    if (!Files.exists(backup)) {
      throw new InvalidInputException("there is no backup at " + backup);
    }
    if (time != null && timestamp != null) {
      throw new InvalidInputException(
          "--time and --timestamp are mutually exclusive; give only one");
    }
    Commit last = restore(builder(), backup);
    Instant moment = Instant.ofEpochMilli(LogTime.millisOf(last.timestamp()));
    JsonObject result =
        new JsonObject().with("timestamp", last.timestamp()).with("time", moment.toString());
    String text = "restored into " + dir + " up to commit " + last.timestamp() + ", of " + moment;
    Terminal.of(spec).print(json ? result.toString() : text);
    return 0;
  }

  private KvNode.Builder builder() {
    KvNode.Builder builder = KvNode.builder().dataDir(dir);
    if (address != null) {
      builder.peer(id, address).insecureTransport(); // nothing is sent
    } else if (!id.equals("n1")) {
      throw new InvalidInputException("--id needs --address too");
    }
    return cluster == null ? builder : builder.cluster(cluster);
  }

  private Commit restore(KvNode.Builder builder, Path backup) {
    if (timestamp != null) {
      return builder.restore(backup, timestamp);
    }
    return time == null ? builder.restore(backup) : builder.restore(backup, Times.parse(time));
  }
}
