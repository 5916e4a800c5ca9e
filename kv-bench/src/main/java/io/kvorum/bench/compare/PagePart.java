// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.PeerSystem.ETCD;
import static io.kvorum.bench.compare.PeerSystem.KVORUM;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_NOWAL;
import static io.kvorum.bench.compare.PeerSystem.RATIS;
import static io.kvorum.bench.compare.PeerSystem.RHEAKV;
import static io.kvorum.bench.driver.LoadCase.atRate;
import static io.kvorum.bench.driver.LoadCase.closed;
import static io.kvorum.bench.driver.Workload.COMPARE_AND_SET;
import static io.kvorum.bench.driver.Workload.GET;
import static io.kvorum.bench.driver.Workload.PUT;
import static java.util.stream.Collectors.joining;

import io.kvorum.bench.apply.ApplyCommand;
import io.kvorum.bench.driver.LoadCase;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The runs behind docs/benchmarks.md. The cases of a run share its processes, and all are warmed up
 * before the first round. So the closed loops also compile the code that the low rates use.
 */
enum PagePart {
  STANDARD(
      "standard",
      List.of(KVORUM_NOWAL, KVORUM, RHEAKV, ETCD),
      List.of(
          closed(PUT, 192),
          closed(GET, 192),
          atRate(PUT, 300),
          atRate(PUT, 1_000),
          atRate(PUT, 2_000),
          atRate(PUT, 4_000),
          atRate(GET, 1_000)),
      "--standard --spread",
      "--rounds 3 --seconds 4 --warmup 13"),
  LOOPBACK(
      "loopback",
      List.of(KVORUM_NOWAL, KVORUM, RHEAKV, RATIS),
      List.of(
          closed(PUT, 256),
          closed(PUT, 64),
          closed(PUT, 1),
          closed(GET, 64),
          closed(COMPARE_AND_SET, 64)),
      "",
      "--rounds 3 --seconds 4 --warmup 18"),
  APPLY("apply", List.of(), List.of(), "", "--forks 1 --seconds 6");

  private final String text;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<PeerSystem> systems;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<LoadCase> cases;

  private final String conditions;
  private final String length;

  PagePart(
      String text,
      List<PeerSystem> systems,
      List<LoadCase> cases,
      String conditions,
      String length) {
    this.text = text;
    this.systems = systems;
    this.cases = cases;
    this.conditions = conditions;
    this.length = length;
  }

  /** The columns of the part's tables. The ratios refer to the first system. */
  List<PeerSystem> systems() {
    return systems;
  }

  /** The rows of the part's tables. */
  List<LoadCase> cases() {
    return cases;
  }

  /** A new command that measures this part. */
  Callable<Integer> command() {
    return this == APPLY ? new ApplyCommand() : CompareCommand.of(cases);
  }

  /** The options of the part's command, without the folders. */
  List<String> options(boolean trial) {
    String shortest =
        this == APPLY ? "--forks 1 --seconds 1" : "--rounds 1 --seconds 0.3 --warmup 0 --keys 1000";
    String words = conditions + " " + (trial ? shortest : length);
    List<String> options = new ArrayList<>(List.of(words.strip().split(" ", -1)));
    if (!systems.isEmpty()) {
      options.add("--systems=" + systems.stream().map(String::valueOf).collect(joining(",")));
    }
    return options;
  }

  /** The name of the part on the command line, and the name of its folder. */
  @Override
  public String toString() {
    return text;
  }
}
