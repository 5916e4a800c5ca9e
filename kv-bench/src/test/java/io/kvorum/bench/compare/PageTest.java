// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.DoubleStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.w3c.dom.NodeList;
import picocli.CommandLine;

/** Made-up results are written into small documents. */
final class PageTest {

  /** How many times as fast as Kvorum each system is. */
  private static final Map<PeerSystem, Double> SPEEDS =
      Map.of(
          PeerSystem.KVORUM_NOSYNC, 1.25,
          PeerSystem.KVORUM_LOCAL, 4.0,
          PeerSystem.LOCAL_SYNC, 40.0,
          PeerSystem.RHEAKV, 0.8,
          PeerSystem.POSTGRES, 2.0,
          PeerSystem.EARLIER_SYNC, 0.5);

  private static final Map<String, List<String>> BLOCKS =
      Map.of(
          "README.md",
          List.of("speed", "apply", "sync-modes"),
          Page.FILE,
          List.of("standard", "tables-standard", "tables", "lists", "apply", "sync-modes"),
          MethodPage.FILE,
          List.of("run", "earlier", "tables-standard", "sync-modes", "lists"));

  private static final String TPCC_ROW =
      "| TPC-C mix | 4,000 (1,000-7,000) | 8,000 (2,000-14,000) | 0.50 (0.50-0.50) | 0.50 (0.50-0.50) |";

  private static final Path ROOT = Path.of("..");

  @TempDir Path results;
  @TempDir Path source;
  @TempDir Path tree;

  @BeforeEach
  void saveResultsAndDocuments() throws IOException {
    for (PagePart part : PagePart.COMPARISONS) {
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
    Files.createDirectories(source.resolve("docs/design"));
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
            "Measured on release 0.3, commit abc1234. To repeat it, run `./kv bench page --parts standard,tables`.",
            TPCC_ROW,
            "| TPC-C mix, local reads | 160,000 ",
            "| puts, 24 in flight, local reads | 16,000 (4,000-28,000) | 3,200 (800-5,600) | 5.0 (5.0-5.0) |",
            "| raft family, single entries | 28,000 | 48,000 | 45,000 |")
        .doesNotContain("at a client, local reads", "warm-up");
  }

  @Test
  void theReadmeHasRowsWithLocalReadsAndTheLowestRatio() throws IOException {
    String readme = write("README.md");

    assertThat(PageTable.rows(readme))
        .map(cells -> String.join("; ", cells.subList(0, 3)) + "; " + cells.get(4))
        .containsExactly(
            "a row by its key, local reads; 160,000 a second; 20 (20-20); 0.3",
            "YCSB B (95 % gets), 24 in flight, local reads; 16,000 a second; 5.0 (5.0-5.0); 0.3",
            "TATP mix (80 % reads), local reads; 160,000 a second; 20 (20-20); 0.3",
            "puts, 192 in flight, local reads; 16,000 a second; 5.0 (5.0-5.0); 0.3",
            "puts, 24 in flight, local reads; 16,000 a second; 5.0 (5.0-5.0); 0.3",
            "TPC-C mix, local reads; 160,000 a second; 20 (20-20); 0.3",
            "a row by its key; 4,000 a second; 0.50 (0.50-0.50); 0.3");
    assertThat(readme)
        .contains("28,000 single entries a second in `sync` and 48,000 in `nosync`: **about 2 ");
  }

  @Test
  void theLowestRatioMayBeThatOfATableWithoutResults() throws IOException {
    MarkedDocument page = new MarkedDocument(source.resolve(Page.FILE));
    page.fill(
        "lists",
        """
        | ms for a call | Kvorum | PostgreSQL | ratio of the rates |
        |---|---|---|---|
        | fast | 0.02 (0.02-0.03) | 22 (12-23) | 1,100 (378-1,200) |
        | slow | 59 (53-98) | 12 (12-22) | inconclusive: 0.21 (0.19-1.30) |
        | disturbed | - | - | - |

        Measured on release 0.2, commit abc.
        """);
    Files.writeString(source.resolve(Page.FILE), page.toString());

    assertThat(write("README.md"))
        .containsPattern("\\| slow \\| 59 ms \\| inconclusive: 0.21 .* \\| 0.2 \\|\n\n");
  }

  @Test
  void thePartsWithDelaysFillTheirBlocksAndLeaveTheOlderTables() throws IOException {
    Files.delete(results.resolve("standard/compare.json"));
    Files.delete(results.resolve("apply/apply.json"));
    for (PagePart part : List.of(PagePart.TABLES_STANDARD, PagePart.SYNC_MODES)) {
      save(part, report(part, system -> system));
    }

    command("--parts=tables-standard,sync-modes").write(results, ROOT, tree);

    MarkedDocument before = new MarkedDocument(ROOT.resolve(Page.FILE));
    MarkedDocument page = new MarkedDocument(tree.resolve(Page.FILE));
    for (String older : List.of("standard", "tables", "lists", "apply")) {
      assertThat(page.block(older)).isEqualTo(before.block(older));
    }
    assertThat(tree.resolve("docs").resolve(Page.CHART)).doesNotExist();
    assertThat(PageTable.rows(page.block("tables-standard")))
        .allMatch(cells -> cells.get(3).equals("20 (20-20)"))
        .map(cells -> cells.get(0))
        .containsExactly(
            "a row by its key, local reads",
            "TATP mix (80 % reads), local reads",
            "TPC-C mix, local reads",
            "TPC-C mix at the leader, local reads");
    assertThat(page.block("sync-modes"))
        .contains(
            "| nosync | 5,000 (1,250-8,750) | 1.25 (1.25-1.25) | 16 (9-64) | 1,600 (914-6,400) |",
            "release 0.3, commit abc1234. To repeat it, run `./kv bench page --parts sync-modes`.");
    assertThat(tree.resolve("README.md"))
        .content()
        .contains(
            "| TPC-C mix, local reads | 160,000 a second | 20 (20-20) | PostgreSQL, [with delays]",
            "is **1.25 (1.25-1.25)** in `nosync`, and **about equal: 1.00 (1.00-1.00)** in `nowal`")
        .doesNotContain("| TPC-C mix |");
    assertThat(tree.resolve(MethodPage.FILE))
        .content()
        .contains("### The part `tables-standard`", "### The part `sync-modes`");
  }

  @Test
  void thePartsWithDelaysSpreadTheCallersOfAllSystems() {
    assertThat(command().options(PagePart.TABLES_STANDARD, results))
        .contains("--standard", "--colocate", "--systems=local-sync,postgres");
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

  @Test
  void theMethodPageHasTheCommandTheWarmUpAndTheEarlierRelease() throws IOException {
    assertThat(write(MethodPage.FILE))
        .containsOnlyOnce("- `./kv bench page --minutes 45`, on commit abc1234.")
        .containsOnlyOnce("Machine:")
        .contains(
            "| postgres | 84 | 20 | 0 of 42 | 0 | 0 |",
            "- Note: kvorum, postgres had delays.",
            "| TPC-C mix at a client | 2.0 (2.0-2.0) | 0.50 (0.50-0.50) |");
  }

  @Test
  void theChartHasABarForEachRatioAndLossesPointLeft() throws Exception {
    write(Page.FILE);
    NodeList rectangles =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(tree.resolve("docs").resolve(Page.CHART).toFile())
            .getElementsByTagName("rect");

    assertThat(rectangles.getLength()).as("with the background").isEqualTo(1 + 18);
    assertThat(left(rectangles, 18)).isLessThan(left(rectangles, 1));
  }

  private static double left(NodeList rectangles, int index) {
    return Double.parseDouble(
        rectangles.item(index).getAttributes().getNamedItem("x").getNodeValue());
  }

  @ParameterizedTest
  @CsvSource({"0.1, 0, 0", "0, 0.05, 0", "0, 0, 1"})
  void sixCleanRoundsGiveNoFigure(double compiled, double stolen, int errors) throws IOException {
    LoadCase load = PageRow.TPCC.load();
    changeKvorum(
        true,
        samples -> {
          samples.removeIf(each -> each.round() == 7 && each.disturbance().load().equals(load));
          samples.add(sample(7, 1, errors, new Disturbance(load, 1, compiled, stolen)));
        });

    assertThat(missing(false)).containsExactly(PageRow.TPCC.title());
    assertThatThrownBy(() -> write(Page.FILE)).isInstanceOf(BenchmarkFailedException.class);
    assertThat(tree.resolve(Page.FILE))
        .content()
        .contains("| TPC-C mix | - | 8,000 (2,000-14,000) | - | - |");
    assertThat(tree.resolve("README.md")).content().doesNotContain("| TPC-C mix |");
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

    assertThat(missing(false)).containsExactly(PageRow.TPCC.title());
  }

  @Test
  void stealCountsUnlessOneCaseCausesALittleInEveryAttempt() throws IOException {
    changeKvorum(true, samples -> steal(samples, 0.07, PageRow.TPCC.load()::equals));
    assertThat(write(Page.FILE)).contains(TPCC_ROW);
    assertThat(tree.resolve(MethodPage.FILE)).content().contains("lost at least 7 %");

    changeKvorum(true, samples -> steal(samples, 0.11, PageRow.TPCC.load()::equals));
    assertThat(missing(false)).containsExactly(PageRow.TPCC.title());

    changeKvorum(true, samples -> steal(samples, 0.07, load -> true));
    assertThat(missing(false)).as("on a busy host").contains(PageRow.TPCC.title());
  }

  private static void steal(List<Sample> samples, double share, Predicate<LoadCase> of) {
    samples.replaceAll(
        each ->
            of.test(each.disturbance().load())
                ? new Sample(
                    each.round(),
                    each.result(),
                    each.costs(),
                    new Disturbance(each.disturbance().load(), 1, 0.01, share))
                : each);
  }

  private static void addLongCompilation(List<Sample> samples) {
    samples.add(sample(3, 0.001, 0, new Disturbance(PageRow.TPCC.load(), 1, 0.9, 0)));
  }

  @Test
  void aRunThatEndedBeforeItsCheckGivesNoFigureOfTpcc() throws IOException {
    save(
        PagePart.TABLES,
        report(PagePart.TABLES, system -> result(system.system(), true, system.samples(), null)));

    assertThat(missing(false)).containsExactly(PageRow.TPCC.title(), PageRow.TPCC_CLIENT.title());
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
    for (PagePart part : PagePart.INDEPENDENT) {
      save(part, report(part, system -> system));
    }
    Page.read(results, false).write(ROOT, tree);

    assertThat(tree.resolve(Page.FILE)).content().contains(TPCC_ROW, "](" + Page.CHART + ")");
    assertThat(unmarked(tree.resolve(Page.FILE))).doesNotContain("\n|---");
  }

  @Test
  void theRealReadmeQuotesTheRealPage() throws IOException {
    Headlines headlines = new Headlines(new MarkedDocument(ROOT.resolve(Page.FILE)));

    assertThat(new MarkedDocument(ROOT.resolve("README.md")).block("speed"))
        .isEqualToIgnoringWhitespace(headlines.table());
  }

  @Test
  void thePageNeedsBothComparisonsButNotApply() throws IOException {
    Files.delete(results.resolve("apply/apply.json"));
    assertThat(write(Page.FILE)).contains(TPCC_ROW, "<!-- measured: apply -->\nold\n");

    Files.delete(results.resolve("standard/compare.json"));
    assertThatThrownBy(() -> write(Page.FILE)).isInstanceOf(BenchmarkFailedException.class);
    command("--parts=tables").write(results, source, results.resolve("target"));
    assertThat(results.resolve("target")).doesNotExist();
  }

  @Test
  void theListsAndTheOtherComparisonsArePublishedWithoutEachOther() throws IOException {
    Page others = Page.read(results, false);
    others.write(source, source);
    Files.delete(results.resolve("standard/compare.json"));
    save(PagePart.LISTS, report(PagePart.LISTS, system -> system));

    assertThat(write(Page.FILE))
        .contains(TPCC_ROW, "| a first total | 0.50 (0.29-2.00) | 10 (6-40) | 20 (20-20) |");
    String readme = write("README.md");
    others.write(tree, tree);
    assertThat(tree.resolve("README.md")).hasContent(readme);
  }

  @Test
  void listsWithTooFewRoundsAreReported() throws IOException {
    save(PagePart.LISTS, report(PagePart.LISTS, PageTest::withoutFirstSample));

    assertThatThrownBy(() -> write(Page.FILE))
        .hasMessageContainingAll("[\"a first total\"]", "--parts lists");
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
            samples.add(0, sample(1, 2.2, 0, new Disturbance(PageRow.TPCC.load(), 1, 0, 0))));

    assertThat(write(Page.FILE)).contains("| inconclusive: 0.50 (0.50-1.10) |");
    assertThat(write("docs/" + Page.CHART)).containsOnlyOnce("inconclusive");
  }

  @Test
  void aMarkWithoutItsEndIsRefusedBeforeAnythingIsWritten() throws IOException {
    Path broken = source.resolve(MethodPage.FILE);
    Files.writeString(broken, Files.readString(broken).replaceFirst("<!-- end -->", ""));

    assertThatThrownBy(() -> write(Page.FILE)).isInstanceOf(BenchmarkFailedException.class);
    assertThat(tree).isEmptyDirectory();
  }

  @Test
  void theCommandsKnowTheOptionsOfEachPart() {
    for (PagePart part : PagePart.values()) {
      for (String option : List.of("--earlier=jars", "--trial")) {
        String[] options = command(option).options(part, results).toArray(String[]::new);
        assertThat(new CommandLine(part.command(60)).parseArgs(options).unmatched()).isEmpty();
      }
    }
  }

  @Test
  void eachPartHasItsOwnLengthsUnlessTheyAreGiven() {
    String[] given = {
      "--rounds=2", "--seconds=12", "--warmup-limit=150", "--steal-retries=3", "--earlier=jars"
    };

    assertThat(command(given).options(PagePart.TABLES, results)).contains(given);
    assertThat(command().options(PagePart.TABLES, results)).contains("--rounds=7", "--seconds=3");
  }

  @Test
  void aPartGetsTheTimeThatEarlierOnesHaveLeft() {
    PageCommand command = command("--minutes=70");

    assertThat(command.limitSeconds(List.of(PagePart.values()), 0)).isEqualTo(15 * 60);
    assertThat(command.limitSeconds(List.of(PagePart.TABLES), 10 * 60)).isEqualTo(59 * 60);
    assertThat(command().limitSeconds(List.of(PagePart.values()), 0)).isInfinite();
  }

  @Test
  void thePublishedCommandHasAllOptionsAndNoPath() {
    assertThat(command("--parts=tables,apply", "--trial", "--earlier=/a/b", "--rounds=9").command())
        .isEqualTo("./kv bench page --parts tables,apply --trial --earlier DIR --rounds 9");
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
    Json.write(
        folder.resolve(PageResults.Origin.FILE),
        new PageResults.Origin("abc1234", "./kv bench page --minutes 45", "0.3"));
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
    List<PeerSystem> systems = new ArrayList<>(part.systems());
    if (part == PagePart.TABLES) {
      systems.add(PeerSystem.EARLIER_SYNC);
    }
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
        systems.stream().map(system -> result(part, system)).map(change).toList(),
        List.of("kvorum had delays", "postgres had delays"));
  }

  private static SystemResult result(PagePart part, PeerSystem system) {
    List<Sample> samples = new ArrayList<>();
    for (LoadCase load : part.cases().of(system)) {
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
