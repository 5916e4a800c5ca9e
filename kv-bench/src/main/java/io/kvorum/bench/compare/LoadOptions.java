// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.jmh.CheckedOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The workloads, their intensity and their duration. */
final class LoadOptions extends CheckedOptions {

  private static final int MAX_IN_FLIGHT = 4_096;
  private static final int MAX_PER_SECOND = 10_000_000;
  private static final int MIN_KEYS = 1_000;
  private static final int MAX_KEYS = 10_000_000;
  private static final int MAX_ROUNDS = 100;
  private static final double MAX_SECONDS = 3_600;
  private static final int MAX_THREADS = 64;
  private static final int TPCC_TERMINALS = 8;
  private static final int TATP_TERMINALS = 18;
  private static final int MAX_TERMINALS = 128;

  @Option(
      names = "--workloads",
      split = ",",
      paramLabel = "NAME",
      description =
          "What is asked for, of: ${COMPLETION-CANDIDATES}. Default: those before hot-put.")
  private List<Workload> workloads =
      Stream.of(Workload.values())
          .filter(workload -> workload.compareTo(Workload.HOT_PUT) < 0)
          .toList();

  @Option(
      names = "--in-flight",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,16,64,256,1024",
      description =
          "Closed loop, with so many requests under way. Default: 1,16,64,256,1024;"
              + " for tpcc, 8 terminals; for tatp, 18; for the cold workloads, 1 to 64; for the whole ones, 1.")
  private List<Integer> inFlight = List.of();

  @Option(
      names = "--rates",
      split = ",",
      paramLabel = "R",
      description =
          "Open loop instead: requests are due at this rate, a second, and latency counts from when"
              + " they were due.")
  private List<Integer> rates = List.of();

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "100000",
      description =
          "Keys that are loaded first, or rows of the cold and whole workloads. Default: 100000.")
  private int keys;

  @Option(
      names = "--random-keys",
      description = "The rows of the whole workloads have random keys. Default: rising ones.")
  private boolean randomKeys;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "3",
      description = "Every case is measured so often, in turns. Default: 3.")
  private int rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "5",
      description = "Length of a round. Default: 5.")
  private double seconds;

  @Option(
      names = "--warmup",
      paramLabel = "S",
      defaultValue = "3",
      description =
          "Length of a round of each case before the first one. Default: 3, but see --warmup-limit.")
  private double warmup;

  @Option(
      names = "--threads",
      paramLabel = "N",
      defaultValue = "2",
      description = "Threads that send. Default: 2.")
  private int threads;

  @Option(
      names = "--seed",
      paramLabel = "N",
      defaultValue = "1",
      description = "Of keys and values. Default: 1.")
  private long seed;

  /** Refuses values that are not allowed. */
  void check() {
    check("--keys", keys, MIN_KEYS, MAX_KEYS);
    check("--rounds", rounds, 1, MAX_ROUNDS);
    check("--threads", threads, 1, MAX_THREADS);
    inFlight.forEach(each -> check("--in-flight", each, 1, MAX_IN_FLIGHT));
    rates.forEach(each -> check("--rates", each, 1, MAX_PER_SECOND));
    check(
        rates.isEmpty() || workloads.stream().noneMatch(Workload::isJobs),
        "the job workloads take --in-flight, the number of workers, and no --rates");
    for (LoadCase load : cases()) {
      if (load.workload().hasTerminals()) {
        check(
            !load.hasRate() && load.inFlight() <= MAX_TERMINALS,
            load.workload().toString().replaceFirst("-.*", "")
                + " takes --in-flight with 1 to "
                + MAX_TERMINALS
                + " terminals, and no --rates");
      }
    }
    // Written so that NaN is refused.
    check(
        seconds >= 0.1 && seconds <= MAX_SECONDS,
        "--seconds is " + seconds + "; it must be between 0.1 and 3600");
    check(
        warmup >= 0 && warmup <= MAX_SECONDS,
        "--warmup is " + warmup + "; it must be between 0 and 3600");
  }

  /** Every workload with every load, in the order of the options. */
  List<LoadCase> cases() {
    List<LoadCase> cases = new ArrayList<>();
    for (Workload workload : workloads.stream().distinct().toList()) {
      Stream<LoadCase> loads =
          rates.isEmpty()
              ? callers(workload).stream().distinct().map(n -> LoadCase.closed(workload, n))
              : rates.stream().distinct().map(r -> LoadCase.atRate(workload, r));
      loads.forEach(cases::add);
    }
    return cases;
  }

  private List<Integer> callers(Workload workload) {
    return workload.hasTerminals()
            && !spec().commandLine().getParseResult().hasMatchedOption("--in-flight")
        ? List.of(terminals(workload))
        : inFlight;
  }

  private static int terminals(Workload workload) {
    return switch (workload) {
      case COLD_GET, COLD_GET_CLIENT, COLD_UPDATE -> 64;
      case COLD_READ_10 -> 32;
      case COLD_UPDATE_500, COLD_PAGE -> 1;
      default -> workload.isWhole() ? 1 : workload.isTpcc() ? TPCC_TERMINALS : TATP_TERMINALS;
    };
  }

  /** How many keys are loaded. */
  int keys() {
    return keys;
  }

  boolean hasRandomKeys() {
    return randomKeys;
  }

  /** How often each case is measured. */
  int rounds() {
    return rounds;
  }

  /** Length of a round. */
  double seconds() {
    return seconds;
  }

  /** Length of the round before the first one; 0 for none. */
  double warmup() {
    return warmup;
  }

  /** Threads that send. */
  int threads() {
    return threads;
  }

  /** The seed of keys and values. */
  long seed() {
    return seed;
  }
}
