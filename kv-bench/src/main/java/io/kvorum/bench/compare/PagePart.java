// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.PeerSystem.KVORUM;
import static io.kvorum.bench.compare.PeerSystem.KVORUM_LOCAL;
import static io.kvorum.bench.compare.PeerSystem.POSTGRES;
import static java.util.stream.Collectors.joining;

import io.kvorum.bench.apply.ApplyCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The runs of {@code kv bench page}. Every system costs minutes of warm-up, so a part has few
 * systems, and each runs several cases.
 */
enum PagePart {
  TABLES_STANDARD(
      "tables-standard",
      18,
      List.of(KVORUM, KVORUM_LOCAL, POSTGRES),
      List.of(PageRow.ROW_BY_KEY, PageRow.TATP, PageRow.TPCC, PageRow.TPCC_LEADER, PageRow.JOBS),
      List.of("--standard", "--colocate")),
  TABLES(
      "tables",
      9,
      List.of(KVORUM, POSTGRES),
      List.of(PageRow.ROW_BY_KEY, PageRow.TATP_CLIENT, PageRow.TPCC_CLIENT),
      List.of()),
  COLD(
      "cold",
      14,
      List.of(KVORUM, KVORUM_LOCAL, POSTGRES),
      List.of(PageRow.COLD_GET, PageRow.COLD_WRITE),
      List.of("--read=1", "--keys=300000", "--memory=320")),
  WHOLE(
      "whole",
      20,
      List.of(KVORUM, POSTGRES),
      List.of(
          PageRow.IMPORT,
          PageRow.EXPORT,
          PageRow.SUM,
          PageRow.INDEX,
          PageRow.BACKFILL,
          PageRow.REMOVAL,
          PageRow.PAGE),
      List.of("--random-keys")),
  ETCD(
      "etcd",
      9,
      List.of(KVORUM, KVORUM_LOCAL, PeerSystem.ETCD),
      List.of(PageRow.GET, PageRow.PUT, PageRow.MANY_PUTS),
      List.of("--standard", "--spread")),
  RHEAKV(
      "rheakv",
      8,
      List.of(KVORUM, KVORUM_LOCAL, PeerSystem.RHEAKV),
      List.of(PageRow.PUT, PageRow.MANY_PUTS),
      List.of("--standard", "--spread")),
  SYNC_MODES(
      "sync-modes",
      6,
      List.of(KVORUM, PeerSystem.KVORUM_NOSYNC, PeerSystem.KVORUM_NOWAL),
      List.of(PageRow.PUT),
      List.of("--standard", "--spread")),
  APPLY("apply", 2, List.of(), List.of(), List.of());

  private final String text;
  private final int minutes;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<PeerSystem> systems;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<PageRow> rows;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<String> conditions;

  PagePart(
      String text,
      int minutes,
      List<PeerSystem> systems,
      List<PageRow> rows,
      List<String> conditions) {
    this.text = text;
    this.minutes = minutes;
    this.systems = systems;
    this.rows = rows;
    this.conditions = conditions;
  }

  /** Kvorum comes first, in each of its settings. */
  List<PeerSystem> systems() {
    return systems;
  }

  /** The system that Kvorum is compared with. */
  PeerSystem peer() {
    return systems.getLast();
  }

  /** Kvorum, in each setting that is compared with the peer. */
  List<PeerSystem> settings() {
    return systems.subList(0, systems.size() - 1);
  }

  List<PageRow> rows() {
    return rows;
  }

  Cases cases() {
    return new Cases(
        rows.stream().map(PageRow::load).toList(),
        rows.stream().filter(PageRow::isBrief).map(PageRow::load).toList());
  }

  /** The default limit of a system's warm-up, in seconds. */
  int warmupLimit() {
    return this == ETCD || this == RHEAKV || this == SYNC_MODES ? 150 : 300;
  }

  /** The minutes that the part is expected to take on two cores. */
  int minutes() {
    return minutes;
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
    return CompareCommand.of(cases(), Plan.undisturbed(limitSeconds));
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
    options.removeIf(option -> trial && option.startsWith("--keys"));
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
