// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

final class GroupsCommandTest {

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... arguments) {
    return new CommandLine(new GroupsCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(arguments);
  }

  @Test
  void badOptionsAreRefusedWithASentence(@TempDir Path folder) {
    assertThat(run("--groups=3", "--out=" + folder)).isEqualTo(2);
    assertThat(run("--only=scans", "--out=" + folder)).isEqualTo(2);

    assertThat(err.toString())
        .contains(
            "--groups is 3; it must be between 4 and 100",
            "--only is scans; it must be one of transactions, reads, puts, idle");
  }

  @Test
  @Tag("slow")
  void aShortRunGivesTheFiguresOfTransactions(@TempDir Path folder) throws IOException {
    JsonNode report = report(folder, "--only=transactions", "--round-millis=200");

    assertThat(out.toString())
        .contains("disjoint keys from 3 threads", "writes of one pair", "transactions of one pair");
    assertThat(report.at("/transactions/twoGroups/entries").asDouble()).isPositive();
    assertThat(report.has("reads")).isFalse();
  }

  @Test
  @Tag("nightly")
  void aShortRunGivesTheFiguresOfReadsAndPuts(@TempDir Path folder) throws IOException {
    JsonNode report = report(folder, "--only=reads,puts", "--groups=5", "--round-millis=5000");

    assertThat(report.at("/reads/many/perSecond").asDouble()).isPositive();
    assertThat(report.at("/puts/six/microsPerPut").asDouble()).isPositive();
  }

  @Test
  @Tag("nightly")
  void aShortRunCountsTheThreadsOfIdleGroups(@TempDir Path folder) throws IOException {
    JsonNode report = report(folder, "--only=idle", "--idle-groups=10", "--idle-seconds=1");

    assertThat(report.at("/idle/one/javaThreads").asDouble()).isPositive();
    assertThat(report.at("/idle/many/javaThreads").asDouble())
        .isGreaterThan(report.at("/idle/one/javaThreads").asDouble());
  }

  @Test
  @Tag("nightly")
  void aShortRunComparesOneGroupWithTwoAndFour(@TempDir Path folder) throws IOException {
    JsonNode rows = report(folder, "--only=gain", "--round-millis=200").at("/gain/rows");

    assertThat(rows.findValuesAsString("groups")).hasSize(12).containsOnly("1", "2", "4");
    assertThat(rows.findValues("busiestMicros")).allMatch(micros -> micros.asDouble() > 0);
  }

  private JsonNode report(Path folder, String... options) throws IOException {
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(List.of("--out=" + folder, "--callers=3", "--rounds=1", "--warmup-millis=0"));
    int exit = run(all.toArray(String[]::new));

    assertThat(err.toString()).isEmpty();
    assertThat(exit).isZero();
    return new ObjectMapper().readTree(folder.resolve("groups.json").toFile());
  }
}
