// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.kvorum.bench.delay.DelayProgram;
import io.kvorum.bench.delay.Delays;
import io.kvorum.bench.driver.BlockDevice;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.LoadCase;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

@Tag("slow")
final class CompareCommandTest {

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--systems=kvorum,nobody | expected one of",
        "--rounds=0 | --rounds is 0; it must be between 1 and 100",
        "--warmup-limit=0 | --warmup-limit is 0; it must be between 1 and 3600",
        "--steal-retries=-1 | --steal-retries is -1; it must be between 0 and",
        "--warmup=1 --warmup-limit=9 | --warmup is a fixed time",
        "--earlier=src | --earlier src is not a folder that contains the jars of kv-raft and",
        "--workloads=tpcc --rates=10 | and no --rates",
        "--workloads=tpcc --in-flight=129 | 1 to 128 terminals",
        "--workloads=tatp-get --rates=10 | and no --rates",
        "--workloads=cold-page --rates=10 | cold takes --in-flight",
        "--read=101 | --read is 101.0; it must be between 0 and 100",
        "--warehouses=0 | --warehouses is 0",
        "--rows=101 | --rows is 101",
        "--round-trip=-1 | --round-trip is -1.0; it must be between 0 and 100",
        "--fsync=NaN | --fsync is NaN; it must be between 0 and 100",
        "--fsync=101 | --fsync is 101.0; it must be between 0 and 100",
        "--out=/dev/null/x | --out /dev/null/x cannot be used as a folder"
      })
  void aBadOptionIsRefusedWithASentence(String option, String sentence) {
    assertThat(run(option.split(" ", -1))).isEqualTo(2);
    assertThat(err.toString()).contains(sentence);
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void systemsInTheirOwnProcessesAreMeasuredInOneRun(@TempDir Path folder) throws Exception {
    compare(
        folder,
        "--systems=kvorum,kvorum-nowal,rheakv",
        "--workloads=put,get",
        "--keys=1000",
        "--in-flight=8",
        "--rounds=2",
        "--seconds=0.2",
        "--warmup=0");
    assertThat(err.toString()).contains("kvorum is up", "kvorum-nowal is up");
    // The third one's jars are never on the class path of a test.
    assertThat(out.toString()).contains("rheakv is skipped: ", "kvorum/it", "put, 8 in flight");
    JsonNode report = new ObjectMapper().readTree(folder.resolve("compare.json").toFile());
    assertThat(report.at("/systems").size()).isEqualTo(2);
    assertThat(report.at("/systems/0/system").asString()).isEqualTo("kvorum");
    assertThat(report.at("/systems/0/results").size()).isEqualTo(2);
    assertThat(report.at("/systems/1/results").size()).isEqualTo(2);
    boolean counted = BlockDevice.of(folder).settledBytes() != null;
    for (JsonNode system : report.get("systems")) {
      JsonNode put = system.at("/costs/0");
      assertThat(put.at("/load/workload").asString()).isEqualTo("put");
      JsonNode cost = put.get("anOperation");
      assertThat(cost.get("LEADER_PROCESSOR").asDouble()).isPositive();
      assertThat(cost.get("LEADER_ALLOCATED").asDouble()).isPositive();
      // 24-byte keys and 100-byte values, on a disk at the least once.
      assertThat(cost.path("DISK").asDouble(counted ? 0 : 125)).isGreaterThan(124);
    }
    JsonNode nowal = report.at("/systems/1/costs/0/anOperation");
    assertThat(nowal.get("FOLLOWER_ALLOCATED").asDouble()).isPositive();
    // To two followers, where the system tells.
    assertThat(nowal.path("LEADER_SENT").asDouble(249)).isGreaterThan(248);
    for (JsonNode system : report.get("systems")) {
      for (JsonNode result : system.get("results")) {
        assertThat(result.get("errors").asLong()).isZero();
        assertThat(result.at("/latency/max").asDouble()).isPositive();
        assertThat(result.get("rounds").size()).isEqualTo(2);
      }
    }
    assertThat(folder.resolve("unfinished.json")).doesNotExist();
    assertThat(folder.resolve("report.html")).isNotEmptyFile();
    try (var left = Files.list(folder)) {
      assertThat(left).noneMatch(Files::isDirectory); // the replicas' folders are gone
    }
  }

  @Test
  void hotKeysReportTheirRunsAndTheSlowestReplicasShare(@TempDir Path folder) throws Exception {
    compare(
        folder,
        "--systems=kvorum-nowal",
        "--workloads=transfer-2-2ms,merge",
        "--keys=1000",
        "--in-flight=6",
        "--rounds=1",
        "--seconds=1",
        "--warmup=0");

    SystemResult system = report(folder).systems().get(0);
    assertThat(system.results()).extracting(CaseResult::errors).containsExactly(0L, 0L);
    CaseResult transfers = system.results().get(0);
    LoadCase merges = system.results().get(1).load();
    assertThat(transfers.sinceSent().p50()).isGreaterThanOrEqualTo(2_000);
    assertThat(system.of(transfers.load(), Cost.RUNS).orElseThrow()).isGreaterThan(100);
    assertThat(system.of(transfers.load(), Cost.SMALLEST_SHARE)).isEmpty();
    assertThat(system.of(merges, Cost.RUNS).orElseThrow()).isGreaterThan(100);
    assertThat(system.of(merges, Cost.SMALLEST_SHARE).orElseThrow()).isBetween(0.0, 100.0 / 3);
  }

  @ParameterizedTest
  @CsvSource({
    "--spread, 0, 0",
    "--standard, 2, 2",
    "--standard --fsync=0, 2, 0",
    "--round-trip=0.5, 0.5, 0"
  })
  void aDelayThatIsNamedReplacesTheDefault(String options, double roundTrip, double fsync) {
    CompareCommand command = new CompareCommand();
    new CommandLine(command).parseArgs(options.split(" ", -1));

    assertThat(command.delays()).isEqualTo(new Delays(roundTrip, fsync));
  }

  @Test
  void replicasMeetTheDelaysAndTheRunTellsThem(@TempDir Path folder) throws Exception {
    try (DelayProgram program = new DelayProgram()) {
      assumeThat(program.unavailable(Delays.STANDARD)).isEmpty();
    }

    compare(
        folder,
        "--systems=kvorum",
        "--workloads=put",
        "--round-trip=20",
        "--fsync=10",
        "--in-flight=1",
        "--keys=1000",
        "--rounds=1",
        "--seconds=0.2",
        "--warmup=0");

    assertThat(err.toString()).contains("kvorum is up");
    assertThat(out.toString()).contains("20.00 ms added to a round trip", "kvorum: without load");
    SystemResult kvorum = report(folder).systems().get(0);
    // Lower bounds only: a slow machine adds time.
    assertThat(kvorum.delays().probed()).hasSize(3);
    assertThat(kvorum.delays().packets().meanMillis()).isGreaterThanOrEqualTo(10);
    assertThat(kvorum.delays().fsyncs().meanMillis()).isGreaterThanOrEqualTo(10);
    assertThat(kvorum.results()).hasSize(1);
    assertThat(kvorum.results().get(0).sinceSent().p50()).isGreaterThanOrEqualTo(30_000);
  }

  @Test
  @Tag("nightly")
  void replicasAndAClientAreWarmedAndMeasured(@TempDir Path folder) throws Exception {
    compare(
        folder,
        "--systems=kvorum-nowal,kvorum-client,kvorum-earlier",
        "--workloads=put,lease-get",
        "--in-flight=3",
        "--keys=1000",
        "--rounds=1",
        "--seconds=0.5",
        "--warmup-limit=1");

    assertThat(out.toString())
        .contains("first 1 s, a second", "kvorum-client was not warm after")
        .contains("kvorum-earlier is skipped: the earlier release was not specified");
    List<SystemResult> systems = report(folder).systems();
    assertThat(systems).extracting(system -> system.results().size()).containsExactly(2, 1);
    for (SystemResult system : systems) {
      assertThat(system.results().get(0).perSecond()).isPositive();
      assertThat(system.results().get(0).errors()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--workloads=tpcc --earlier=jars | [kvorum, postgres, earlier-sync] | tpcc, 8 terminals",
        "--workloads=tpcc --systems=kvorum-full --in-flight=32 | [kvorum-full] | tpcc, 32 terminals",
        "--workloads=tatp --earlier=jars | [kvorum, postgres, local-sync, earlier-sync] | tatp, 18 terminals",
        "--workloads=cold-read-10 | [kvorum, postgres, local-sync] | cold-read-10, 32 terminals",
        "--workloads=whole-index --earlier=jars | [kvorum, postgres, earlier-sync] | whole-index, 1 terminals",
        "--systems=kvorum --earlier=jars | [kvorum, earlier-sync] | put, 1 in flight",
        "--systems=kvorum-nowal --earlier=jars | [kvorum-nowal, kvorum-earlier] | put, 1 in flight",
        "--systems=local-sync --earlier=jars | [local-sync, earlier-local] | put, 1 in flight"
      })
  void terminalsHaveTheirOwnDefaults(String options, String systems, String firstCase) {
    CompareCommand command = new CompareCommand();
    new CommandLine(command).parseArgs(options.split(" ", -1));

    assertThat(command.systems()).hasToString(systems);
    assertThat(command.cases().all().get(0)).hasToString(firstCase);
  }

  @Test
  @Tag("nightly")
  void terminalsRunInEachPlaceAndTheirTablesAreChecked(@TempDir Path folder) throws Exception {
    compare(
        folder,
        "--systems=kvorum-sharded",
        "--workloads=tpcc,tpcc-followers,tpcc-spread,tpcc-client",
        "--in-flight=3",
        "--warehouses=1",
        "--rows=1",
        "--rounds=1",
        "--seconds=1",
        "--warmup=0");

    assertThat(out.toString()).contains("not TPC-C results", "all consistency conditions hold");
    CompareReport report = report(folder);
    SystemResult system = report.systems().get(0);
    for (LoadCase load : report.cases()) {
      assertThat(system.of(load, Cost.RUNS).orElseThrow()).isGreaterThanOrEqualTo(100);
      assertThat(system.of(load, Cost.TOTAL_PROCESSOR).orElseThrow())
          .isGreaterThan(system.of(load, Cost.LEADER_PROCESSOR).orElseThrow());
    }
  }

  @Test
  @Tag("nightly")
  void theReadMostlyLoadsRunAtTheReplicasAndAtAClient(@TempDir Path folder) throws Exception {
    compare(
        folder,
        "--systems=local-sync",
        "--workloads=tatp,tatp-client,tatp-get,tatp-get-by",
        "--in-flight=3",
        "--rows=1",
        "--rounds=1",
        "--seconds=0.5",
        "--warmup=0");

    SystemResult system = report(folder).systems().get(0);
    assertThat(system.results()).hasSize(4);
    for (CaseResult result : system.results()) {
      assertThat(result.errors()).isZero();
      assertThat(system.of(result.load(), Cost.BUSIEST_PROCESSOR).orElseThrow())
          .isGreaterThanOrEqualTo(system.of(result.load(), Cost.LEADER_PROCESSOR).orElseThrow())
          .isLessThan(system.of(result.load(), Cost.TOTAL_PROCESSOR).orElseThrow());
    }
  }

  /* Runs a comparison that must succeed, with the stores and the results in a folder. */
  private void compare(Path folder, String... options) {
    Stream<String> all = Stream.concat(Stream.of(options), Stream.of("--out=" + folder));
    assertThat(run(all.toArray(String[]::new))).as(err::toString).isZero();
  }

  private static CompareReport report(Path folder) throws IOException {
    return Json.read(Files.readString(folder.resolve("compare.json")), CompareReport.class);
  }

  private int run(String... arguments) {
    return new CommandLine(new CompareCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(arguments);
  }
}
