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
import io.kvorum.bench.driver.Workload;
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
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Made-up results are written into copies of the real documents. */
final class PageTest {

  private static final Path ROOT = Path.of("..");

  /** How many times as fast as the first system each one is. */
  private static final Map<PeerSystem, Double> SPEEDS =
      Map.of(
          PeerSystem.KVORUM_NOWAL,
          1.0,
          PeerSystem.KVORUM,
          0.5,
          PeerSystem.RHEAKV,
          2.0,
          PeerSystem.ETCD,
          0.25,
          PeerSystem.POSTGRES,
          2.0,
          PeerSystem.KVORUM_TLS,
          0.8,
          PeerSystem.KVORUM_CLIENT,
          0.4,
          PeerSystem.KVORUM_EARLIER,
          0.5);

  @TempDir Path results;
  @TempDir Path tree;

  @BeforeEach
  void saveResults() throws IOException {
    save(PagePart.STANDARD, "compare.json", report(PagePart.STANDARD, PagePart.STANDARD.systems()));
    save(PagePart.LOOPBACK, "compare.json", report(PagePart.LOOPBACK, PagePart.LOOPBACK.systems()));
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
    save(PagePart.APPLY, "apply.json", scores);
  }

  @Test
  void thePageHasTheFiguresWithTheirRatiosAndOrigin() throws IOException {
    Page page = Page.read(results);
    page.write(ROOT, tree);

    assertThat(page.incomplete()).isEmpty();
    assertThat(Files.readAllLines(tree.resolve("docs/benchmarks.md")))
        .contains(
            "- Commit: abc1234.",
            "- Versions: kvorum-nowal 1; kvorum 1; rheakv 1; etcd 1; kvorum-tls 1; kvorum-client 1.",
            "| ms since due | kvorum-nowal | kvorum | rheakv | etcd |",
            "| put, 300 a second, median | 4.0 | 8.0 (2.00) | 2.0 (0.50) | 16.0 (4.00) |",
            "| put, 4000 a second, 99 % | 10.0 | 20.0 (2.00) | 5.0 (0.50) | 40.0 (4.00) + ! |",
            "`+`: over 1 % of the calls of a round were never sent. `!`: some calls failed.",
            "| put, 1 in flight | 8,000 | 16,000 (0.50) | - |",
            "| cas-3, 64 in flight | 8,000 | 16,000 (0.50) | - |",
            "| lock, 1 in flight | 8,000 | - | 2,000 (4.00) |",
            "| get, 64 in flight, leader: us of processor | 600 | 300 (0.50) | - |",
            "| raft family, single entries | 28,000 | 48,000 | 45,000 |");
  }

  @Test
  void theFirstMinuteTlsAndAClientAreRows() throws IOException {
    Page.read(results).write(ROOT, tree);

    assertThat(Files.readAllLines(tree.resolve("docs/benchmarks.md")))
        .containsSubsequence(
            "| - with TLS | 5.0 (1.25) |  |  |  |",
            "| - from a client | 10.0 (2.50) |  |  |  |",
            "| - in the first minute after a start | 1,000 | 500 (2.00) | 2,000 (0.50) | 250 (4.00) |",
            "| - with TLS | 6,400 (1.25) |  |  |  |",
            "| - from a client | 3,200 (2.50) |  |  |  |");
  }

  @Test
  void thePageTellsTheMethodThatWasUsedAndWhereItFellShort() throws IOException {
    List<PeerSystem> systems = new ArrayList<>(PagePart.LOOPBACK.systems());
    systems.add(PeerSystem.KVORUM_EARLIER);
    save(PagePart.LOOPBACK, "compare.json", report(PagePart.LOOPBACK, systems));
    Page.read(results).write(ROOT, tree);

    assertThat(Files.readAllLines(tree.resolve("docs/benchmarks.md")))
        .containsSubsequence(
            "1,000 keys, callers at all replicas. Medians of 2 rounds of 10 s for \"put, 256 in"
                + " flight\", and of 3.3 s for the other cases. Each system was warmed until its"
                + " compilers were nearly idle, for at most 150 s.",
            "| a second | kvorum-nowal | rheakv | etcd | kvorum-earlier |",
            "| put, 256 in flight | 8,000 | 16,000 (0.50) | - | 4,000 (2.00) ^ |",
            "| put, 1 in flight | 8,000 | 16,000 (0.50) | - | 4,000 (2.00) ? ^ |",
            "`^`: the system was not warm. `?`: a round was disturbed.",
            "| warm-up, s | 84 | 84 | 84 | 84 ^ |",
            "| compile time of a replica, s | 20.0 | 10.0 (0.50) | 80.0 (4.00) | 40.0 (2.00) |",
            "| compiling in the worst round, % of a core | 2 | 2 | 2 | 2 |",
            "| stolen in the worst round, % | 0 | 0 | 0 | 30 |",
            "| disturbed rounds | 0 of 6 | 0 of 5 | 0 of 1 | 1 of 6 |");
  }

  @Test
  void theReadmeQuotesLossesToo() throws IOException {
    Page.read(results).write(ROOT, tree);

    assertThat(tree.resolve("README.md"))
        .content()
        .contains(
            """
            | workload | Kvorum, `sync` mode (default) | Kvorum, `nowal` mode | RheaKV | etcd |
            |---|---|---|---|---|
            | median latency at 1,000 puts/s | 8.0 ms | 4.0 ms | 2.0 ms | 16.0 ms |
            | p99 latency at 1,000 puts/s | 20.0 ms | 10.0 ms | 5.0 ms | 40.0 ms |
            | 192 concurrent puts | 4,000 ops/s | 8,000 ops/s | 16,000 ops/s | 2,000 ops/s |
            | the same, first minute after startup | 500 ops/s | 1,000 ops/s | 2,000 ops/s | 250 ops/s |
            | 192 concurrent gets | 4,000 ops/s | 8,000 ops/s | 16,000 ops/s | 2,000 ops/s |

            <!-- end -->
            """,
            "28,000 single entries a second in `sync` and 48,000 in `nosync`: **about 2 times");
  }

  @Test
  void theSummaryNamesFlawsInWords() {
    CompareReport report = report(PagePart.STANDARD, PagePart.STANDARD.systems());

    assertThat(PageTable.summary(report, LoadCase.atRate(Workload.PUT, 4_000)).text())
        .contains("| 2.0 ms | 16.0 ms (overloaded) (with errors) |");
  }

  @Test
  void thePlotsThatThePageShowsHaveAPointForEachSystemAndRate() throws Exception {
    Page.read(results).write(ROOT, tree);

    for (String plot : List.of("latency-median.svg", "latency-99.svg")) {
      assertThat(tree.resolve("docs/benchmarks.md")).content().contains("](" + plot + ")");
      assertThat(
              DocumentBuilderFactory.newInstance()
                  .newDocumentBuilder()
                  .parse(tree.resolve("docs").resolve(plot).toFile())
                  .getElementsByTagName("circle")
                  .getLength())
          .isEqualTo(12);
    }
    assertThat(tree.resolve("docs/latency-median.svg")).content().contains("etcd, 300: 16<");
    assertThat(tree.resolve("docs/latency-99.svg")).content().contains("etcd, 300: 40<");
  }

  @Test
  void onlyMarkedTextChangesAndASecondTimeNothing() throws IOException {
    Page.read(results).write(ROOT, tree);
    Path again = results.resolve("again");
    Page.read(results).write(tree, again);

    for (String file : List.of("README.md", "docs/benchmarks.md")) {
      assertThat(unmarked(tree.resolve(file))).isEqualTo(unmarked(ROOT.resolve(file)));
      assertThat(again.resolve(file)).hasSameBinaryContentAs(tree.resolve(file));
    }
  }

  @Test
  void aSkippedSystemAndASecondCommitAreTold() throws IOException {
    List<PeerSystem> systems = new ArrayList<>(PagePart.STANDARD.systems());
    systems.remove(PeerSystem.ETCD);
    save(PagePart.STANDARD, "compare.json", report(PagePart.STANDARD, systems));
    Files.writeString(results.resolve("apply").resolve(Page.COMMIT_FILE), "def5678\n");
    Page page = Page.read(results);
    page.write(ROOT, tree);

    assertThat(page.incomplete()).containsExactly(PagePart.STANDARD);
    assertThat(Files.readAllLines(tree.resolve("docs/benchmarks.md")))
        .contains(
            "- Commit: abc1234, def5678.",
            "- etcd is skipped",
            "| put, 300 a second, median | 4.0 | 8.0 (2.00) | 2.0 (0.50) | - |");
  }

  @Test
  void theSameNoteOnSeveralSystemsIsListedOnce() {
    assertThat(Page.list(List.of("kvorum had delays", "etcd is\nskipped", "rheakv had delays")))
        .isEqualTo("- kvorum, rheakv had delays\n- etcd is skipped");
    assertThat(Page.list(List.of("kvorum, put: failed", "etcd, put: failed")))
        .isEqualTo("- kvorum, etcd, put: failed");
  }

  @Test
  void aPartThatDidNotEndIsRefused() throws IOException {
    Files.delete(results.resolve("loopback").resolve(Page.COMMIT_FILE));

    assertThatThrownBy(() -> Page.read(results))
        .isInstanceOf(BenchmarkFailedException.class)
        .hasMessageEndingWith("measure them with --parts loopback");
  }

  @Test
  void aMarkWithoutItsEndIsRefusedBeforeAnythingIsWritten() throws IOException {
    Page page = Page.read(results);
    page.write(ROOT, tree);
    Path broken = tree.resolve("docs/benchmarks.md");
    Files.writeString(broken, Files.readString(broken).replaceFirst("<!-- end -->", ""));
    Path target = results.resolve("target");

    assertThatThrownBy(() -> page.write(tree, target))
        .isInstanceOf(BenchmarkFailedException.class)
        .hasMessageContaining("lacks the marker <!-- measured: machine -->");
    assertThat(target).doesNotExist();
  }

  @Test
  void theCommandsKnowTheOptionsOfEachPart() {
    for (PagePart part : PagePart.values()) {
      for (String option : List.of("--earlier=jars", "--trial")) {
        String[] options = options(part, option).toArray(String[]::new);
        assertThat(new CommandLine(part.command()).parseArgs(options).unmatched()).isEmpty();
      }
    }
  }

  @Test
  void theLengthsReachTheComparisonsAndAnEarlierReleaseOnlyOne() {
    String[] given = {
      "--rounds=2", "--seconds=12", "--warmup-limit=150", "--steal-retries=3", "--earlier=jars"
    };

    assertThat(options(PagePart.LOOPBACK, given)).contains(given);
    assertThat(options(PagePart.STANDARD, given))
        .contains("--seconds=12")
        .doesNotContain("--earlier=jars");
  }

  @Test
  void aTpccPartIsWrittenWithOrWithoutTheOtherParts() throws IOException {
    PagePart part = PagePart.TPCC_STANDARD;
    save(
        part,
        "compare.json",
        report(part, List.of(PeerSystem.KVORUM, PeerSystem.POSTGRES, PeerSystem.EARLIER_SYNC)));
    String[] expected = {
      "not TPC-C results",
      "| a second | kvorum | postgres | earlier-sync |",
      "| tpcc-spread, 8 terminals | 4,000 | 16,000 (0.25) | 8,000 (0.50) |",
      "| initial load, rows | 450 | 1,800 (0.25) | 900 (0.50) |"
    };

    assertThat(writeSaved()).contains(expected).contains("- Commit: abc1234.");
    Files.delete(results.resolve("loopback").resolve(Page.COMMIT_FILE));
    assertThat(writeSaved()).contains(expected).doesNotContain("- Commit: abc1234.");
  }

  @Test
  void allPartsExcludeAChoiceOfParts() {
    PageCommand command = new PageCommand();
    new CommandLine(command).parseArgs("--all", "--parts=apply");

    assertThatThrownBy(command::call)
        .isInstanceOf(CommandLine.ParameterException.class)
        .hasMessageContaining("--all cannot be combined");
  }

  @Test
  void aNegativeNumberOfRetriesIsRefused() {
    PageCommand command = new PageCommand();
    new CommandLine(command).parseArgs("--steal-retries=-1");

    assertThatThrownBy(command::call)
        .isInstanceOf(CommandLine.ParameterException.class)
        .hasMessageContaining("--steal-retries is -1");
  }

  @Test
  void allPartsTogetherWriteEveryTableOfThePage() throws IOException {
    PageCommand command = new PageCommand();
    new CommandLine(command).parseArgs("--all");
    for (PagePart part : command.wantedParts()) {
      if (part != PagePart.APPLY) {
        save(part, "compare.json", report(part, part.systems()));
      }
    }

    assertThat(writeSaved())
        .contains(
            "| put-4k, 192 in flight | 8,000 | 16,000 (0.50) |",
            "| table-insert, 16 in flight | 4,000 | - |")
        .doesNotContainPattern("Commit:? (?!abc1234)");
    assertThat(unmarked(tree.resolve(Page.FILE))).doesNotContain("|---");
  }

  @Test
  void aTpccPartWithoutPostgresIsIncomplete() throws IOException {
    PagePart part = PagePart.TPCC_LOOPBACK;
    save(part, "compare.json", report(part, List.of(PeerSystem.KVORUM)));

    assertThatThrownBy(this::writeSaved).hasMessageEndingWith("repeat with --parts tpcc-loopback");
  }

  @Test
  void figuresOfInconsistentTablesAreRefused() throws IOException {
    PagePart part = PagePart.TPCC_LOOPBACK;
    String json =
        Json.line(report(part, part.systems()))
            .replace("\"violations\":[]", "\"violations\":[\"lost\"]");
    save(part, "compare.json", Json.read(json, CompareReport.class));

    assertThatThrownBy(this::writeSaved).hasMessage("kvorum failed the consistency check: lost");
    assertThat(tree).isEmptyDirectory();
  }

  private String writeSaved() throws IOException {
    PageCommand command = new PageCommand();
    new CommandLine(command).parseArgs("--saved");
    command.write(results, ROOT, tree);
    return Files.readString(tree.resolve(Page.FILE));
  }

  private List<String> options(PagePart part, String... given) {
    PageCommand command = new PageCommand();
    new CommandLine(command).parseArgs(given);
    return command.options(part, results);
  }

  private static String unmarked(Path file) throws IOException {
    return Files.readString(file).replaceAll("(?s)<!-- measured: .*?<!-- end -->", "");
  }

  private void save(PagePart part, String file, Object content) throws IOException {
    Path folder = Files.createDirectories(results.resolve(part.toString()));
    Json.write(folder.resolve(file), content);
    Files.writeString(folder.resolve(Page.COMMIT_FILE), "abc1234\n");
  }

  private static CompareReport report(PagePart part, List<PeerSystem> measured) {
    List<SystemResult> systems =
        measured.stream().map(each -> result(part, each, SPEEDS.getOrDefault(each, 1.0))).toList();
    return new CompareReport(
        new Machine("2026-11-25T10:00:00Z", 2, 24, "Linux", "JDK", 121),
        3,
        1_000,
        2,
        10,
        0,
        150,
        "-Xmx1g",
        Delays.STANDARD,
        true,
        part.cases().all(),
        part.cases().brief(),
        "",
        systems,
        measured.size() < part.systems().size() ? List.of("etcd is skipped") : List.of());
  }

  private static SystemResult result(PagePart part, PeerSystem system, double speed) {
    List<CaseResult> cases = new ArrayList<>();
    List<CaseCost> costs = new ArrayList<>();
    List<Disturbance> disturbances = new ArrayList<>();
    boolean unlucky = system == PeerSystem.KVORUM_EARLIER;
    Latency latency = new Latency(4_000 / speed, 0, 10_000 / speed, 0, 0);
    for (LoadCase load : part.cases().of(system)) {
      int lost = system == PeerSystem.ETCD && load.perSecond() == 4_000 ? 1 : 0;
      RoundResult round =
          new RoundResult(100, 8_000 * speed, lost, null, 1 + lost, latency, latency);
      cases.add(CaseResult.of(load, List.of(round)));
      costs.add(new CaseCost(load, Map.of(Cost.LEADER_PROCESSOR, 600 / speed)));
      boolean stolen = unlucky && load.equals(LoadCase.closed(Workload.PUT, 1));
      disturbances.add(new Disturbance(load, 10, 0.2, stolen ? 3 : 0));
    }
    RoundResult first = new RoundResult(100, 1_000 * speed, 0, null, 0, latency, latency);
    WarmUp warmUp = new WarmUp(cases.get(0).load(), 60, first, 84, 150, !unlucky);
    MeasuredDelays delays =
        new MeasuredDelays(Delays.NONE, List.of(new Probed(1, 1)), Held.NOTHING, Held.NOTHING);
    return new SystemResult(
        system.toString(),
        Map.of("version", system + " 1"),
        cases,
        costs,
        delays,
        warmUp,
        20 / speed,
        disturbances,
        PagePart.TPCC.contains(part)
            ? new TpccResult(
                Scale.DEFAULT, new TpccDriver.Loaded(900, 1 / speed), Counts.NONE, List.of())
            : null);
  }
}
