// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.PeerSystem.ETCD;
import static io.kvorum.bench.compare.PeerSystem.KVORUM;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_CLIENT;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_NOWAL;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_TLS;
import static io.kvorum.bench.compare.PeerSystem.RHEAKV;
import static io.kvorum.bench.driver.LoadCase.atRate;
import static io.kvorum.bench.driver.LoadCase.closed;
import static io.kvorum.bench.driver.Workload.COMPARE_AND_SET;
import static io.kvorum.bench.driver.Workload.GET;
import static io.kvorum.bench.driver.Workload.LOCK;
import static io.kvorum.bench.driver.Workload.PUT;
import static java.util.stream.Collectors.joining;

import io.kvorum.bench.apply.ApplyCommand;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * The runs behind docs/benchmarks.md. Every system costs minutes of warm-up, so a part has only the
 * systems that tell something new.
 */
enum PagePart {
  STANDARD(
      "standard",
      List.of(KVORUM_NOWAL, KVORUM, RHEAKV, ETCD, KVORUM_TLS, KVORUM_CLIENT),
      standardCases(),
      List.of("--standard", "--spread")),
  LOOPBACK("loopback", List.of(KVORUM_NOWAL, RHEAKV, ETCD), loopbackCases(), List.of()),
  APPLY("apply", List.of(), Cases.alike(List.of()), List.of()),
  TPCC_LOOPBACK(
      "tpcc-loopback",
      List.of(KVORUM, PeerSystem.POSTGRES),
      terminals(Workload.TPCC, Workload.TPCC_FOLLOWERS, Workload.TPCC_CLIENT),
      List.of()),
  TPCC_STANDARD(
      "tpcc-standard",
      List.of(KVORUM, PeerSystem.POSTGRES),
      terminals(Workload.TPCC_SPREAD, Workload.TPCC_CLIENT),
      List.of("--standard")),
  /* Alone, because other cases would meet its long values. */
  PUT_4K(
      "put-4k",
      List.of(KVORUM_NOWAL, RHEAKV),
      Cases.alike(List.of(closed(Workload.PUT_4K, 192))),
      List.of("--standard", "--spread")),
  RECORDS("records", List.of(KVORUM, PeerSystem.POSTGRES), recordsCases(), List.of());

  /** The parts of the {@link Page}, which are measured when none is named. */
  static final List<PagePart> DEFAULT = List.of(STANDARD, LOOPBACK, APPLY);

  /** The parts that have a {@link PageSection} each. */
  static final List<PagePart> SECTIONS = List.of(TPCC_LOOPBACK, TPCC_STANDARD, PUT_4K, RECORDS);

  static final List<PagePart> TPCC = List.of(TPCC_LOOPBACK, TPCC_STANDARD);

  private final String text;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<PeerSystem> systems;

  @SuppressWarnings("ImmutableEnumChecker") // of immutable lists
  private final Cases cases;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<String> conditions;

  PagePart(String text, List<PeerSystem> systems, Cases cases, List<String> conditions) {
    this.text = text;
    this.systems = systems;
    this.cases = cases;
    this.conditions = conditions;
  }

  private static Cases standardCases() {
    List<LoadCase> all =
        List.of(
            closed(PUT, 192),
            closed(GET, 192),
            atRate(PUT, 300),
            atRate(PUT, 1_000),
            atRate(PUT, 4_000));
    List<LoadCase> two = List.of(closed(PUT, 192), atRate(PUT, 1_000));
    return new Cases(all, all.subList(1, all.size()), Map.of(KVORUM_TLS, two, KVORUM_CLIENT, two));
  }

  private static Cases loopbackCases() {
    List<LoadCase> data =
        List.of(
            closed(PUT, 256),
            closed(PUT, 1),
            closed(GET, 64),
            closed(COMPARE_AND_SET, 64),
            closed(Workload.SCAN, 16));
    List<LoadCase> lock = List.of(closed(LOCK, 1));
    List<LoadCase> all = Stream.concat(data.stream(), lock.stream()).toList();
    return new Cases(all, all.subList(1, all.size()), Map.of(RHEAKV, data, ETCD, lock));
  }

  private static Cases recordsCases() {
    List<LoadCase> jobs = List.of(closed(Workload.JOBS, 16), closed(Workload.SLOW_JOBS, 16));
    List<LoadCase> rows =
        List.of(closed(Workload.TABLE_INSERT, 16), closed(Workload.TABLE_LOOKUP, 16));
    List<LoadCase> all = Stream.concat(jobs.stream(), rows.stream()).toList();
    return new Cases(all, all.subList(1, all.size()), Map.of(PeerSystem.POSTGRES, jobs));
  }

  private static Cases terminals(Workload... places) {
    return Cases.alike(Stream.of(places).map(place -> closed(place, 8)).toList());
  }

  /** The systems of the part's tables. The ratios refer to the first system. */
  List<PeerSystem> systems() {
    return systems;
  }

  /** The rows of the part's tables. */
  Cases cases() {
    return cases;
  }

  /** Whether each system has a result for each of its cases. */
  boolean isComplete(CompareReport report) {
    for (PeerSystem system : systems) {
      for (LoadCase load : cases.of(system)) {
        if (report.of(system).flatMap(each -> each.of(load)).isEmpty()) {
          return false;
        }
      }
    }
    return true;
  }

  /** A new command that measures this part. */
  Callable<Integer> command() {
    return this == APPLY ? new ApplyCommand() : CompareCommand.of(cases);
  }

  /**
   * The options of the part's command, without the folders.
   *
   * @param lengths the options of a comparison's rounds and warm-up
   */
  List<String> options(boolean trial, List<String> lengths) {
    if (this == APPLY) {
      return List.of("--forks=1", trial ? "--seconds=1" : "--seconds=6");
    }
    List<String> options = new ArrayList<>(conditions);
    options.addAll(
        trial
            ? List.of("--rounds=1", "--seconds=0.6", "--warmup-limit=1", "--keys=1000", "--rows=1")
            : lengths);
    options.add("--systems=" + systems.stream().map(String::valueOf).collect(joining(",")));
    return options;
  }

  /** The name of the part on the command line, and the name of its folder. */
  @Override
  public String toString() {
    return text;
  }
}
