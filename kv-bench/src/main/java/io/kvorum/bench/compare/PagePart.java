// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.PeerSystem.KVORUM;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_NOWAL;
import static io.kvorum.bench.compare.PeerSystem.RHEAKV;
import static java.util.stream.Collectors.joining;

import io.kvorum.bench.apply.ApplyCommand;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.lists.ListCase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * The runs of {@code kv bench page}. Every system costs minutes of warm-up, so a part has few
 * systems, and each runs several cases.
 */
enum PagePart {
  STANDARD(
      "standard",
      List.of(KVORUM_NOWAL, PeerSystem.KVORUM_LOCAL, RHEAKV),
      standardCases(),
      List.of("--standard", "--spread")),
  TABLES(
      "tables",
      List.of(KVORUM, PeerSystem.LOCAL_SYNC, PeerSystem.POSTGRES),
      tablesCases(),
      List.of()),
  TABLES_STANDARD(
      "tables-standard",
      List.of(PeerSystem.LOCAL_SYNC, PeerSystem.POSTGRES),
      new Cases(
          PageRow.loads(PageRow.TATP, PageRow.ROW_BY_KEY, PageRow.TPCC, PageRow.TPCC_LEADER),
          PageRow.loads(PageRow.ROW_BY_KEY),
          Map.of()),
      List.of("--standard", "--colocate")),
  SYNC_MODES(
      "sync-modes",
      List.of(KVORUM, PeerSystem.KVORUM_NOSYNC, KVORUM_NOWAL),
      Cases.alike(PageRow.loads(PageRow.PUT)),
      List.of("--standard", "--spread")),
  LISTS("lists", List.of(PeerSystem.LOCAL_SYNC, PeerSystem.POSTGRES), listsCases(), List.of()),
  APPLY("apply", List.of(), Cases.alike(List.of()), List.of());

  /**
   * The parts that share the chart, and are published together. Their systems are Kvorum, Kvorum
   * with local reads, and the peer.
   */
  static final List<PagePart> COMPARISONS = List.of(STANDARD, TABLES);

  /** The runs of {@code compare} that are published without any other part. */
  static final List<PagePart> INDEPENDENT = List.of(TABLES_STANDARD, SYNC_MODES, LISTS);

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
    return new Cases(
        PageRow.loads(PageRow.GET, PageRow.YCSB_B, PageRow.PUT, PageRow.MANY_PUTS),
        PageRow.loads(PageRow.GET),
        Map.of());
  }

  private static Cases tablesCases() {
    List<LoadCase> gets = PageRow.loads(PageRow.ROW_BY_KEY, PageRow.ROW_BY_INDEX);
    List<LoadCase> local =
        PageRow.loads(PageRow.TATP, PageRow.ROW_BY_KEY, PageRow.ROW_BY_INDEX, PageRow.TPCC);
    List<LoadCase> others = PageRow.loads(PageRow.TATP_CLIENT, PageRow.TPCC_CLIENT);
    return new Cases(
        Stream.concat(local.stream(), others.stream()).toList(),
        gets,
        Map.of(PeerSystem.LOCAL_SYNC, local));
  }

  private static Cases listsCases() {
    List<LoadCase> all = ListCase.ALL.stream().map(LoadCase::of).toList();
    return new Cases(
        all, all.stream().filter(load -> !load.equals(ListFigures.FULL_LENGTH)).toList(), Map.of());
  }

  /** The systems of the part, without an earlier release. */
  List<PeerSystem> systems() {
    return systems;
  }

  Cases cases() {
    return cases;
  }

  /** Whether {@code --earlier} adds a system to this part. */
  boolean takesEarlier() {
    return COMPARISONS.contains(this);
  }

  /** The default limit of a system's warm-up, in seconds. */
  int warmupLimit() {
    return this == STANDARD || this == SYNC_MODES ? 150 : 300;
  }

  /** The minutes that the part takes on two cores, with an earlier release. */
  int minutes() {
    return switch (this) {
      case STANDARD -> 16;
      case TABLES -> 27;
      case TABLES_STANDARD -> 12;
      case SYNC_MODES -> 6;
      case LISTS -> 7;
      case APPLY -> 2;
    };
  }

  /** The file that the part's command leaves. */
  String resultsFile() {
    return this == APPLY ? "apply.json" : CompareReport.FILE;
  }

  /** A new command that measures this part. A comparison adds few rounds after the limit. */
  Callable<Integer> command(double limitSeconds) {
    if (this == APPLY) {
      return new ApplyCommand();
    }
    return CompareCommand.of(cases, Plan.undisturbed(limitSeconds));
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
