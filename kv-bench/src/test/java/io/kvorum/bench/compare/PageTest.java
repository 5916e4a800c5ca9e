// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Latency;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.TpccDriver;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.peer.Probed;
import io.kvorum.bench.tpcc.Counts;
import io.kvorum.bench.tpcc.Scale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Made-up results are written into small documents. */
final class PageTest {

  /** How many times as fast as Kvorum each system is. */
  private static final Map<PeerSystem, Double> SPEEDS =
      Map.of(
          PeerSystem.KVORUM_NOSYNC,
          1.25,
          PeerSystem.KVORUM_LOCAL,
          40.0,
          PeerSystem.RHEAKV,
          2.5,
          PeerSystem.ETCD,
          0.8,
          PeerSystem.POSTGRES,
          2.0);

  private static final Map<String, List<String>> BLOCKS =
      Map.of(
          "README.md",
          List.of("speed", "apply", "sync-modes"),
          Page.FILE,
          Stream.of(PagePart.values()).map(String::valueOf).toList());

  private static final String TPCC_ROW =
      "| TPC-C mix at a client | 4,000 (1,000-7,000) | 8,000 (2,000-14,000) | 0.50 (0.50-0.50) |"
          + " 0.50 (0.50-0.50) |";

  private static final Path ROOT = Path.of("..");

  @TempDir Path results;
  @TempDir Path source;
  @TempDir Path tree;

  @BeforeEach
  void saveResultsAndDocuments() throws IOException {
    for (PagePart part : EnumSet.complementOf(EnumSet.of(PagePart.APPLY))) {
      save(part, report(part, system -> system));
    }
    List<Object> scores = new ArrayList<>();
    for (String method : List.of("direct", "grouped", "single")) {
      for (String mode : List.of("SYNC", "NOSYNC", "NOWAL")) {
        scores.add(
            Map.of(
                "benchmark", "a.B." + method,
                "params", Map.of("mode", mode),
                "primaryMetric", Map.of("score", 1_000.0 * (scores.size() + 1) * mode.length())));
      }
    }
    save(PagePart.APPLY, scores);
    Files.createDirectories(source.resolve("docs"));
    for (String file : BLOCKS.keySet()) {
      Files.write(
          source.resolve(file),
          BLOCKS.getOrDefault(file, List.of()).stream()
              .map(name -> "Above.\n<!-- measured: " + name + " -->\nold\n<!-- end -->\nBelow.")
              .toList());
    }
  }

  /* The machine's speed changes sevenfold from round to round, and no ratio shows it. */
  @Test
  void thePageHasRatesWithRangesAndRatiosWithinRounds() throws IOException {
    assertThat(write(Page.FILE))
        .contains(
            "Measured on release 0.3, commit abc1234. To repeat it, run `./kv bench page --parts"
                + " tables`. Machine: 2 cores",
            "Versions: kvorum 1; postgres 1.",
            TPCC_ROW,
            "| rows indexed | 4,000 (1,000-7,000) | 8,000 (2,000-14,000) | 0.50 (0.50-0.50) | 0.001"
                + " ",
            "| TPC-C mix | 4,000 ",
            "| TPC-C mix, recommended settings | 160,000 ",
            "| calls a second | Kvorum | RheaKV | ratio |",
            "| puts, 24 in flight | 4,000 (1,000-7,000) | 3,200 (800-5,600) | 1.25 (1.25-1.25) |",
            "| raft family, single entries | 28,000 | 48,000 | 45,000 |")
        .doesNotContain("at a client, recommended", "warm-up");
  }

  @Test
  void theReadmeHasBothSettingsSideBySide() throws IOException {
    String readme = write("README.md");

    assertThat(PageTable.rows(readme))
        .map(cells ->
            String.join("; ", cells.subList(0, 7)).replaceAll(", \\[[^;]*| \\([0-9.-]+\\)", ""))
        .containsExactly(
            "a row by its key; PostgreSQL; 4,000; 0.50; 160,000; 20; 0.3",
            "TATP mix (80 % reads); PostgreSQL; 4,000; 0.50; 160,000; 20; 0.3",
            "TPC-C mix; PostgreSQL; 4,000; 0.50; 160,000; 20; 0.3",
            "jobs, 24 workers; PostgreSQL; 4,000; 0.50; 160,000; 20; 0.3",
            "puts, 24 in flight; etcd; 4,000; 1.25; 160,000; 50; 0.3",
            "puts, 24 in flight; RheaKV; 4,000; 0.40; 160,000; 16; 0.3",
            "read ten cold rows and write one; PostgreSQL; 4,000; 0.50; 160,000; 20; 0.3");
    assertThat(readme)
        .contains("28,000 single entries a second in `sync` and 48,000 in `nosync`: **about 2 ");
  }

  @Test
  void theLowestRatioMayBeThatOfATableWithoutResults() throws IOException {
    MarkedDocument page = new MarkedDocument(source.resolve(Page.FILE));
    Files.delete(results.resolve("cold/compare.json"));
    page.fill(
        "cold",
        """
        | calls a second | Kvorum | PostgreSQL | ratio of the rates |
        |---|---|---|---|
        | fast | 0.02 (0.02-0.03) | 22 (12-23) | 1,100 (378-1,200) |
        | slow | 59 (53-98) | 12 (12-22) | inconclusive: 0.21 (0.19-1.30) |
        | disturbed | - | - | - |

        Measured on release 0.2, commit abc.
        """);
    Files.writeString(source.resolve(Page.FILE), page.toString());

    assertThat(write("README.md"))
        .contains("#cold-data) | 59 | inconclusive: 0.21 (0.19-1.30) | - | - | 0.2 |\n\n");
  }

  @Test
  void aPartWithoutResultsKeepsItsFiguresAndItsCommit() throws IOException {
    Files.delete(results.resolve("tables/compare.json"));
    Files.delete(results.resolve("apply/apply.json"));

    command("--parts=tables-standard,sync-modes").write(results, ROOT, tree);

    MarkedDocument before = new MarkedDocument(ROOT.resolve(Page.FILE));
    MarkedDocument page = new MarkedDocument(tree.resolve(Page.FILE));
    for (String older : List.of("tables", "apply")) {
      assertThat(page.block(older)).isEqualTo(before.block(older));
    }
    assertThat(PageTable.rows(page.block("tables-standard")))
        .hasSize(10)
        .map(cells -> cells.get(0) + ": " + cells.get(3))
        .startsWith(
            "a row by its key: 0.50 (0.50-0.50)",
            "a row by its key, recommended settings: 20 (20-20)");
    assertThat(page.block("sync-modes"))
        .contains(
            "| nosync | 5,000 (1,250-8,750) | 1.25 (1.25-1.25) | 16 (9-64) | 1,600 (914-6,400) |",
            "release 0.3, commit abc1234. To repeat it, run `./kv bench page --parts sync-modes`.");
    assertThat(tree.resolve("README.md"))
        .content()
        .contains(
            "#with-delays) | 4,000 | 0.50 (0.50-0.50) | 160,000 | 20 (20-20) | 0.3 |",
            "is **1.25 (1.25-1.25)** in `nosync`, and **about equal: 1.00 (1.00-1.00)** in"
                + " `nowal`");
  }

  @Test
  void aSettingWithTooFewRoundsIsNamed() throws IOException {
    UnaryOperator<SystemResult> change =
        system -> system.system().equals("kvorum-local") ? withoutFirstSample(system) : system;
    save(PagePart.RHEAKV, report(PagePart.RHEAKV, change));

    assertThat(missing(false)).containsExactly("puts, 24 in flight, recommended settings");
  }

  @Test
  void aFolderWithoutResultsIsRefused() {
    assertThatThrownBy(() -> command("--saved").write(tree, source, tree))
        .hasMessageContaining("has no results");
  }

  @Test
  void thePartsWithDelaysSpreadTheCallersOfAllSystems() {
    assertThat(command().options(PagePart.TABLES_STANDARD, results))
        .contains("--standard", "--colocate", "--systems=kvorum,kvorum-local,postgres");
    assertThat(command().options(PagePart.SYNC_MODES, results))
        .contains("--standard", "--spread", "--systems=kvorum,kvorum-nosync,kvorum-nowal");
    assertThat(command().options(PagePart.TABLES, results)).doesNotContain("--colocate");
  }

  @Test
  void syncModesWithTooFewRoundsGiveTheReadmeNoSentence() throws IOException {
    save(PagePart.SYNC_MODES, report(PagePart.SYNC_MODES, PageTest::withoutFirstSample));

    assertThatThrownBy(() -> write(Page.FILE)).hasMessageEndingWith("--parts sync-modes");
    assertThat(new MarkedDocument(tree.resolve("README.md")).block("sync-modes")).isBlank();
  }

  private static SystemResult withoutFirstSample(SystemResult system) {
    return result(system.system(), true, system.samples().stream().skip(1).toList(), null);
  }

  @ParameterizedTest
  @CsvSource({"0.1, 0, 0", "0, 0.05, 0", "0, 0, 1"})
  void sixCleanRoundsGiveNoFigure(double compiled, double stolen, int errors) throws IOException {
    LoadCase load = PageRow.TPCC_CLIENT.load();
    changeKvorum(
        true,
        samples -> {
          samples.removeIf(each -> each.round() == 7 && each.disturbance().load().equals(load));
          samples.add(sample(7, 1, errors, new Disturbance(load, 1, compiled, stolen)));
        });

    assertThat(missing(false)).containsExactly(PageRow.TPCC_CLIENT.title());
    assertThatThrownBy(() -> write(Page.FILE)).isInstanceOf(BenchmarkFailedException.class);
    assertThat(tree.resolve(Page.FILE))
        .content()
        .contains("| TPC-C mix at a client | - | 8,000 (2,000-14,000) | - | - |");
    assertThat(missing(true)).as("of a draft").isEmpty();
  }

  @Test
  void aRepeatedAttemptChangesNoFigure() throws IOException {
    changeKvorum(true, PageTest::addLongCompilation);

    assertThat(write(Page.FILE)).contains(TPCC_ROW);
  }

  @Test
  void afterAnUnfinishedWarmUpOnlyTheCaseThatStillCompilesIsLeftOut() throws IOException {
    changeKvorum(false, PageTest::addLongCompilation);

    assertThat(missing(false)).containsExactly(PageRow.TPCC_CLIENT.title());
  }

  @Test
  void stealCountsUnlessOneCaseCausesALittleInEveryAttempt() throws IOException {
    changeKvorum(true, samples -> steal(samples, 0.07, PageRow.TPCC_CLIENT.load()::equals));
    assertThat(write(Page.FILE)).contains(TPCC_ROW);

    changeKvorum(true, samples -> steal(samples, 0.11, PageRow.TPCC_CLIENT.load()::equals));
    assertThat(missing(false)).containsExactly(PageRow.TPCC_CLIENT.title());

    changeKvorum(true, samples -> steal(samples, 0.07, load -> true));
    assertThat(missing(false)).as("on a busy host").contains(PageRow.TPCC_CLIENT.title());
  }

  private static void steal(List<Sample> samples, double share, Predicate<LoadCase> of) {
    samples.replaceAll(each ->
        of.test(each.disturbance().load())
            ? new Sample(
                each.round(),
                each.result(),
                each.costs(),
                new Disturbance(each.disturbance().load(), 1, 0.01, share))
            : each);
  }

  private static void addLongCompilation(List<Sample> samples) {
    samples.add(sample(3, 0.001, 0, new Disturbance(PageRow.TPCC_CLIENT.load(), 1, 0.9, 0)));
  }

  @Test
  void aRunThatEndedBeforeItsCheckGivesNoFigureOfTpcc() throws IOException {
    save(
        PagePart.TABLES,
        report(PagePart.TABLES, system -> result(system.system(), true, system.samples(), null)));

    assertThat(missing(false)).containsExactly(PageRow.TPCC_CLIENT.title());
  }

  @Test
  void figuresOfInconsistentTablesAreRefused() throws IOException {
    save(
        PagePart.TABLES,
        report(
            PagePart.TABLES,
            system -> result(system.system(), true, system.samples(), check("lost"))));

    assertThatThrownBy(() -> write(Page.FILE)).isInstanceOf(BenchmarkFailedException.class);
    assertThat(tree).isEmptyDirectory();
  }

  @Test
  void onlyMarkedTextChangesAndASecondTimeNothing() throws IOException {
    Page.read(results, false).write(source, tree);
    Path again = results.resolve("again");
    Page.read(results, false).write(tree, again);

    for (String file : BLOCKS.keySet()) {
      assertThat(unmarked(tree.resolve(file))).isEqualTo(unmarked(source.resolve(file)));
      assertThat(again.resolve(file)).hasSameBinaryContentAs(tree.resolve(file));
    }
  }

  @Test
  void theRealDocumentsHaveAllMarksAndNoTableByHand() throws IOException {
    Page.read(results, false).write(ROOT, tree);

    assertThat(tree.resolve(Page.FILE)).content().contains(TPCC_ROW);
    assertThat(unmarked(tree.resolve(Page.FILE))).doesNotContain("\n|---");
  }

  @Test
  void theRealReadmeQuotesTheRealPage() throws IOException {
    Headlines headlines = new Headlines(new MarkedDocument(ROOT.resolve(Page.FILE)));

    assertThat(new MarkedDocument(ROOT.resolve("README.md")).block("speed"))
        .isEqualToIgnoringWhitespace(headlines.table());
  }

  @Test
  void onlyAMedianNearOneIsCalledAboutEqual() {
    assertThat(
            DoubleStream.of(0.79, 0.8, 1.25, 1.26).mapToObj(median -> new Spread(median, 0.7, 1.3)))
        .map(ratio -> ratio.tie().orElseThrow())
        .containsExactly("inconclusive", "about equal", "about equal", "inconclusive");
    assertThat(new Spread(0.9, 0.85, 0.99).tie()).isEmpty();
  }

  @Test
  void aLossWhoseRangeIncludesOneIsCalledInconclusive() throws IOException {
    changeKvorum(
        true,
        samples ->
            samples.add(
                0, sample(1, 2.2, 0, new Disturbance(PageRow.TPCC_CLIENT.load(), 1, 0, 0))));

    assertThat(write(Page.FILE)).contains("| inconclusive: 0.50 (0.50-1.10) |");
  }

  @Test
  void aMarkWithoutItsEndIsRefusedBeforeAnythingIsWritten() throws IOException {
    Path broken = source.resolve(Page.FILE);
    Files.writeString(broken, Files.readString(broken).replaceFirst("<!-- end -->", ""));

    assertThatThrownBy(() -> write(Page.FILE)).isInstanceOf(BenchmarkFailedException.class);
    assertThat(tree).isEmptyDirectory();
  }

  @Test
  void theCommandsKnowTheOptionsOfEachPart() {
    for (PagePart part : PagePart.values()) {
      for (String option : List.of("--rounds=9", "--trial")) {
        String[] options = command(option).options(part, results).toArray(String[]::new);
        assertThat(new CommandLine(part.command(60)).parseArgs(options).unmatched()).isEmpty();
      }
    }
  }

  @Test
  void eachPartHasItsOwnLengthsUnlessTheyAreGiven() {
    String[] given = {"--rounds=2", "--seconds=12", "--warmup-limit=150", "--steal-retries=3"};

    assertThat(command(given).options(PagePart.TABLES, results)).contains(given);
    assertThat(command().options(PagePart.TABLES, results)).contains("--rounds=7", "--seconds=3");
  }

  @Test
  void aPartGetsTheTimeThatEarlierOnesHaveLeft() {
    PageCommand command = command("--minutes=86");

    assertThat(command.limitSeconds(List.of(PagePart.values()), 0))
        .isCloseTo(17 * 60, within(0.001));
    assertThat(command.limitSeconds(List.of(PagePart.TABLES), 10 * 60)).isEqualTo(75 * 60);
    assertThat(command().limitSeconds(List.of(PagePart.values()), 0)).isInfinite();
  }

  @ParameterizedTest
  @CsvSource({"--saved --parts=apply", "--steal-retries=-1", "--minutes=0", "--rounds=0"})
  void aBadOptionIsRefused(String options) {
    assertThatThrownBy(command(options.split(" ", -1))::call)
        .isInstanceOf(CommandLine.ParameterException.class);
  }

  private List<String> missing(boolean isDraft) throws IOException {
    return Page.read(results, isDraft).missing().values().stream().flatMap(List::stream).toList();
  }

  private String write(String file) throws IOException {
    command("--saved").write(results, source, tree);
    return Files.readString(tree.resolve(file));
  }

  private static PageCommand command(String... options) {
    PageCommand command = new PageCommand();
    new CommandLine(command).parseArgs(options);
    return command;
  }

  private static String unmarked(Path file) throws IOException {
    return Files.readString(file).replaceAll("(?s)<!-- measured: .*?<!-- end -->", "");
  }

  private void save(PagePart part, Object content) throws IOException {
    Path folder = Files.createDirectories(results.resolve(part.toString()));
    Json.write(folder.resolve(part.resultsFile()), content);
    Json.write(folder.resolve(PageResults.Origin.FILE), new PageResults.Origin("abc1234", "0.3"));
  }

  private void changeKvorum(boolean warm, Consumer<List<Sample>> change) throws IOException {
    UnaryOperator<SystemResult> changed =
        system -> {
          List<Sample> samples = new ArrayList<>(system.samples());
          change.accept(samples);
          return system.system().equals("kvorum")
              ? result(system.system(), warm, samples, check())
              : system;
        };
    save(PagePart.TABLES, report(PagePart.TABLES, changed));
  }

  private static CompareReport report(PagePart part, UnaryOperator<SystemResult> change) {
    return new CompareReport(
        new Machine("2026-11-25T10:00:00Z", 2, 24, "Linux", "JDK", 121),
        3,
        1_000,
        7,
        3,
        0,
        150,
        "-Xmx1g",
        Delays.NONE,
        true,
        part.cases().all(),
        part.cases().brief(),
        "",
        part.systems().stream().map(system -> result(part, system)).map(change).toList(),
        List.of("kvorum had delays", "postgres had delays"));
  }

  private static SystemResult result(PagePart part, PeerSystem system) {
    List<Sample> samples = new ArrayList<>();
    for (LoadCase load : part.cases().all()) {
      for (int round = 1; round <= 7; round++) {
        double speed = round * SPEEDS.getOrDefault(system, 1.0);
        samples.add(sample(round, speed, 0, new Disturbance(load, 1, 0.01, 0)));
      }
    }
    return result(system.toString(), true, samples, check());
  }

  private static SystemResult result(
      String system, boolean warm, List<Sample> samples, @Nullable TpccResult tpcc) {
    Sample first = samples.get(0);
    return new SystemResult(
        system,
        Map.of("version", system + " 1"),
        samples.stream()
            .filter(each -> each.round() == 1)
            .map(each -> CaseResult.of(each.disturbance().load(), List.of(each.result())))
            .toList(),
        List.of(),
        new MeasuredDelays(Delays.NONE, List.of(new Probed(1, 1)), Held.NOTHING, Held.NOTHING),
        new WarmUp(first.disturbance().load(), 1, first.result(), 84, 150, warm),
        20.0,
        List.of(),
        tpcc,
        samples);
  }

  private static Sample sample(int round, double speed, int errors, Disturbance disturbance) {
    Latency latency = new Latency(80_000 / speed, 1, 1, 1, 1);
    return new Sample(
        round,
        new RoundResult(100, 1_000 * speed, errors, null, 0, latency, latency),
        Map.of(
            Cost.BUSIEST_PROCESSOR,
            600 / speed,
            Cost.TOTAL_PROCESSOR,
            900 / speed,
            Cost.DISK,
            8_000 / speed),
        disturbance);
  }

  private static TpccResult check(String... violations) {
    return new TpccResult(
        Scale.DEFAULT, new TpccDriver.Loaded(900, 1), Counts.NONE, List.of(violations));
  }
}
