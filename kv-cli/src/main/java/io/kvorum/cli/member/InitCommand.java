// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.member;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv init}: founds a group. */
@Command(
    name = "init",
    mixinStandardHelpOptions = true,
    description = "Prepares the data directory of a new cluster's first node.",
    footer = {
      "",
      "Run it once, for one replica. Then start all replicas with the same seeds.",
      "The usual way needs no init: with the same seeds and replicas(3), the nodes form the cluster by themselves.",
      "With founding(false) or kvorum.founding=false they do not, and init begins the cluster.",
      "Exit code: 0 done, 1 it failed, 2 the directory holds a replica or the options cannot be"
          + " used."
    })
public final class InitCommand implements Callable<Integer> {

  /* The start tells the address; the directory does not hold it. */
  private static final String ANY_ADDRESS = "127.0.0.1:1";

  @Parameters(paramLabel = "DIR", description = "the new data directory")
  private Path dir = Path.of("");

  @Option(names = "--id", required = true, paramLabel = "NAME", description = "name of the replica")
  private String id = "";

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "name of the cluster (default: kvorum)")
  private @Nullable String cluster;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    try {
      KvNode.Builder builder = KvNode.builder().dataDir(dir).peer(id, ANY_ADDRESS);
      (cluster == null ? builder : builder.cluster(cluster)).init();
    } catch (InvalidArgumentException e) {
      throw new InvalidInputException(String.valueOf(e.getMessage()));
    }
    Terminal.of(spec).print("replica " + id + " founds its group when it starts on " + dir);
    return 0;
  }
}
