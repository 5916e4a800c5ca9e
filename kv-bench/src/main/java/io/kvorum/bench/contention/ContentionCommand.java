// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.contention;

import io.kvorum.api.KvException;
import io.kvorum.api.SyncMode;
import io.kvorum.api.lock.Lease;
import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.RunFolders;
import io.kvorum.bench.load.KvorumTarget;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kv bench contention}. */
@Command(
    name = "contention",
    mixinStandardHelpOptions = true,
    description = {
      "Measures adds and merges on one key, the hand-over of a lock, and a busy lease beside an"
          + " import, with callers on three replicas in this JVM. Leaves JSON in a folder."
    })
public final class ContentionCommand extends BenchCommand implements Callable<Integer> {

  private static final int REPLICAS = 3;
  private static final int MAX_CALLERS = 1_024;
  private static final int MAX_ROUNDS = 100;
  private static final int MAX_SECONDS = 3_600;

  @Mixin private RunFolders folders = new RunFolders();

  @Option(
      names = "--callers",
      paramLabel = "N",
      defaultValue = "64",
      description = "Threads that call. Default: ${DEFAULT-VALUE}.")
  private int callers;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "3",
      description = "Rounds on one key, and of hand-overs. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "5",
      description = "Length of a round on one key. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warmup",
      paramLabel = "S",
      defaultValue = "10",
      description = "Length of a round of each case before the first. Default: ${DEFAULT-VALUE}.")
  private int warmup;

  @Option(
      names = "--waiters",
      paramLabel = "N",
      defaultValue = "200",
      description = "Waiters for the lock that is handed over. Default: ${DEFAULT-VALUE}.")
  private int waiters;

  @Option(
      names = "--locks",
      paramLabel = "N",
      defaultValue = "10000",
      description = "Locks of the busy lease. Default: ${DEFAULT-VALUE}.")
  private int locks;

  @Option(
      names = "--lease-seconds",
      paramLabel = "S",
      defaultValue = "30",
      description = "How long the lease is busy; 0: not at all. Default: ${DEFAULT-VALUE}.")
  private int leaseSeconds;

  @Override
  public Integer call() {
    check("--callers", callers, REPLICAS, MAX_CALLERS);
    check("--rounds", rounds, 1, MAX_ROUNDS);
    check("--seconds", seconds, 1, MAX_SECONDS);
    check("--warmup", warmup, 0, MAX_SECONDS);
    check("--waiters", waiters, 1, Lease.MOST_ENTRIES);
    check("--locks", locks, 1, Lease.MOST_ENTRIES);
    check("--lease-seconds", leaseSeconds, 0, MAX_SECONDS);
    RunFolders.Places places = folders.prepare();
    try {
      Map<String, Object> report = new LinkedHashMap<>();
      tell(report, "machine", Machine.here(FsyncProbe.medianMicros(places.stores())));
      Path folder = Files.createTempDirectory(places.stores(), "contention-");
      try (KvorumTarget cluster = KvorumTarget.start(folder, REPLICAS, SyncMode.SYNC)) {
        measure(cluster, report);
      } finally {
        DurableFiles.deleteTree(folder);
      }
      Json.write(places.results().resolve("contention.json"), report);
    } catch (IOException | LoadFailedException | KvException e) {
      throw new BenchmarkFailedException("a measurement failed: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BenchmarkFailedException("interrupted", e);
    }
    return 0;
  }

  private void measure(KvorumTarget cluster, Map<String, Object> report)
      throws InterruptedException {
    tell(report, "hotKey", HotKey.measure(cluster.leaderFirst(), callers, warmup, rounds, seconds));
    tell(report, "handOvers", HandOvers.measure(cluster.leaderFirst(), waiters, rounds));
    if (leaseSeconds > 0) {
      tell(
          report,
          "busyLease",
          BusyLease.measure(cluster.leaderFirst().get(1), locks, callers, leaseSeconds));
    }
  }
}
