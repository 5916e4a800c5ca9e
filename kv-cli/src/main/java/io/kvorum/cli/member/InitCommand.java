// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.cli.data.TlsFiles;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.tools.AdminClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv init}: founds a cluster. */
@Command(
    name = "init",
    mixinStandardHelpOptions = true,
    description = "Founds a new, empty cluster.",
    customSynopsis = {
      "kv init --at HOST:PORT [OPTIONS]",
      "   or: kv init DIR --id NAME [--cluster NAME]"
    },
    footer = {
      "",
      "Start all seeds on empty directories, and then run it once with --at. It is refused unless"
          + " every seed answers that it is empty. Nodes on loopback need no init.",
      "With DIR, it prepares one node before its first start, and asks no other node.",
      "Exit code: 0 done, 1 it failed, 2 the node or the directory belongs to a cluster, or the"
          + " options cannot be used."
    })
public final class InitCommand implements Callable<Integer> {

  /* The start tells the address; the directory does not hold it. */
  private static final String ANY_ADDRESS = "127.0.0.1:1";

  @Option(
      names = "--at",
      paramLabel = "HOST:PORT",
      split = ",",
      description = "addresses of waiting seeds; one that answers is enough")
  private @Nullable List<String> addresses;

  @Option(
      names = "--timeout",
      defaultValue = "30",
      paramLabel = "SECONDS",
      description = "how long to wait for the seeds, and for a leader (default: ${DEFAULT-VALUE})")
  private long seconds;

  @Mixin private TlsFiles tls = new TlsFiles();

  @Parameters(paramLabel = "DIR", arity = "0..1", description = "a new data directory")
  private @Nullable Path dir;

  @Option(names = "--id", paramLabel = "NAME", description = "with DIR: name of the replica")
  private @Nullable String id;

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "with DIR: name of the cluster (default: kvorum)")
  private @Nullable String cluster;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    Terminal.of(spec).print(InvalidInputException.ifRefused(this::found));
    return 0;
  }

  private String found() {
    if (addresses != null && dir == null && id == null && cluster == null) {
      try (AdminClient seeds =
          tls.connector().admin(addresses, Duration.ofSeconds(seconds), null)) {
        seeds.found();
        return "the cluster is founded";
      }
    } else if (addresses == null && dir != null && id != null) {
      KvNode.Builder builder = KvNode.builder().dataDir(dir).peer(id, ANY_ADDRESS);
      (cluster == null ? builder : builder.cluster(cluster)).init();
      return "replica " + id + " founds its group when it starts on " + dir;
    }
    throw new InvalidInputException("give either --at, or DIR with --id");
  }
}
