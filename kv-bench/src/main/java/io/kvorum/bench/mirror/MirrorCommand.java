// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.mirror;

import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.RunFolders;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench mirror}. */
@Command(
    name = "mirror",
    mixinStandardHelpOptions = true,
    description = {
      "Measures how long a mirror of a map takes until it is complete, what a get from it costs,"
          + " and how far it is behind while the map changes. Leaves JSON in a folder."
    })
public final class MirrorCommand extends BenchCommand implements Callable<Integer> {

  private static final int MOST_ENTRIES = 10_000_000;
  private static final int MAX_SECONDS = 3_600;
  private static final int MAX_REPLICAS = 5;

  @Mixin private RunFolders folders = new RunFolders();

  @Option(
      names = "--entries",
      paramLabel = "N",
      defaultValue = "1000000",
      description = "Entries of the map. Default: ${DEFAULT-VALUE}.")
  private int entries;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "10",
      description = "How long the map changes. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description = "How many replicas. Default: ${DEFAULT-VALUE}.")
  private int replicas;

  @Override
  public Integer call() {
    check("--entries", entries, 1, MOST_ENTRIES);
    check("--seconds", seconds, 1, MAX_SECONDS);
    check("--replicas", replicas, 1, MAX_REPLICAS);
    RunFolders.Places places = folders.prepare();
    try {
      Machine machine = Machine.here(FsyncProbe.medianMicros(places.stores()));
      Path folder = Files.createTempDirectory(places.stores(), "mirror-");
      try (LocalCluster cluster = LocalCluster.start(folder, replicas)) {
        MirrorResult result = new MirrorRun(cluster, entries, seconds).run();
        Json.write(places.results().resolve("mirror.json"), result);
        PrintWriter out = spec().commandLine().getOut();
        out.println(machine);
        out.println(result);
        out.flush();
      } finally {
        DurableFiles.deleteTree(folder);
      }
    } catch (IOException e) {
      throw new BenchmarkFailedException("a measurement failed: " + e.getMessage(), e);
    }
    return 0;
  }
}
