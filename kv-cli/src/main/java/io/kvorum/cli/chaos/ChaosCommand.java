// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.chaos;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.folder.Cleanup;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.testkit.chaos.Chaos;
import io.kvorum.testkit.chaos.ChaosOptions;
import io.kvorum.testkit.chaos.ChaosReport;
import io.kvorum.testkit.chaos.ChaosSetup;
import io.kvorum.testkit.chaos.Fault;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv chaos}: options, progress, and clean-up. */
@Command(
    name = "chaos",
    mixinStandardHelpOptions = true,
    description = {
      "Injects faults into a test cluster on this machine, and checks its guarantees.",
      "Three to five replicas, each a process of its own, are killed, paused, cut off, slowed down,"
          + " moved, added, removed and replaced; they lose their directory, or find an older one,"
          + " or a full disk. Disks hang, connections go silent, bits flip, and the procedures of"
          + " the manual are carried out. At the end a random moment is restored from backups.",
      "Needs Linux, and no special rights. Slow disks need a C compiler, and TLS needs openssl.",
      "Exit code: 0 when all promises were kept, 1 when one was broken, 2 for a bad option."
    })
public final class ChaosCommand implements Callable<Integer> {

  private static final int MAX_MINUTES = 100_000;
  private static final int SEEDS = 1_000_000;
  private static final double MILLIS = 60_000;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "2",
      description = "How long to inject faults; 0.5 is half a minute. Default: 2.")
  private double minutes = 2;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "Repeat the setup and the faults of an earlier run. Default: new ones.")
  private @Nullable Long seed;

  @Option(
      names = "--faults",
      paramLabel = "FAULT",
      split = ",",
      converter = FaultNames.class,
      completionCandidates = FaultNames.class,
      description =
          "Inject only these faults, separated by commas. Default: all, which are"
              + " ${COMPLETION-CANDIDATES}.")
  private List<Fault> faults = List.of(Fault.values());

  @Option(
      names = "--origin",
      paramLabel = "ORIGIN",
      description =
          "How the cluster is created: listed, grown, restored or recovered. Default: by"
              + " the seed.")
  private ChaosSetup.@Nullable Origin origin;

  @Option(
      names = "--seed-list",
      negatable = true,
      description =
          "Whether a cluster that grows from one replica is started with a seed list, or with"
              + " join. Default: by the seed.")
  private @Nullable Boolean seedList;

  @Option(
      names = "--tls",
      negatable = true,
      description = "Whether the replicas use TLS. Default: by the seed.")
  private @Nullable Boolean tls;

  @Option(
      names = "--sharded",
      negatable = true,
      description = "Whether the store has several groups. Default: by the seed.")
  private @Nullable Boolean sharded;

  @Option(
      names = "--placement",
      description =
          "All nodes have one configuration, and the cluster places its replicas itself. Without a"
              + " seed list, its seeds are one DNS name.")
  private boolean placement;

  @Option(
      names = "--calls",
      paramLabel = "N",
      defaultValue = "200",
      description = "Calls a second of all clients together, at most. Default: 200.")
  private int calls = 200;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = {
        "Keep data and logs in this folder, which must be new or empty, and leave them there; name"
            + " one on the disk that you want to test. Default: a temporary folder that is deleted"
            + " at the end, unless a promise was broken."
      })
  private @Nullable Path dir;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    if (!(minutes > 0 && minutes <= MAX_MINUTES)) { // NaN too
      throw new InvalidInputException(
          "--minutes is " + minutes + "; it must be greater than 0 and at most " + MAX_MINUTES);
    }
    if (calls < 1 || calls > ChaosOptions.MOST_CALLS_PER_SECOND) {
      throw new InvalidInputException(
          "--calls is "
              + calls
              + "; it must be between 1 and "
              + ChaosOptions.MOST_CALLS_PER_SECOND);
    }
    long chosen = seed == null ? ThreadLocalRandom.current().nextInt(SEEDS) : seed;
    ChaosSetup setup = setup(chosen);
    RunFolder folder = RunFolder.open(dir, "kvorum-chaos-");
    System.err.println("seed " + chosen + ", data and logs in " + folder.path());
    ChaosReport report =
        run(
            new ChaosOptions(
                folder.path(),
                Duration.ofMillis(Math.round(minutes * MILLIS)),
                chosen,
                calls,
                Set.copyOf(faults)),
            setup,
            folder);
    print(report);
    return report.problem().isEmpty() ? 0 : 1;
  }

  private ChaosSetup setup(long chosen) {
    ChaosSetup setup = ChaosSetup.drawn(chosen).withPlacement(placement);
    setup = origin == null ? setup : setup.withOrigin(origin);
    setup = seedList == null ? setup : setup.withSeedList(seedList);
    try {
      setup = tls == null ? setup : setup.withTls(tls);
    } catch (InvalidArgumentException e) {
      throw new InvalidInputException("--tls: " + e.getMessage());
    }
    return sharded == null ? setup : setup.withSharded(sharded);
  }

  private static ChaosReport run(ChaosOptions options, ChaosSetup setup, RunFolder folder) {
    Cleanup cleanup = Cleanup.of(folder);
    boolean good = false;
    try {
      ChaosReport report = Chaos.run(options, setup, System.err::println);
      good = report.problem().isEmpty();
      return report;
    } catch (InvalidArgumentException e) {
      good = true; // nothing was started
      throw new InvalidInputException("--faults: " + e.getMessage());
    } finally {
      if (!good) {
        System.err.println("data and logs are kept in " + folder.path());
        cleanup.keepFolder();
      }
      cleanup.close();
    }
  }

  private void print(ChaosReport report) {
    if (spec == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    report.lines().forEach(spec.commandLine().getOut()::println);
    spec.commandLine().getOut().flush();
  }
}
