// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("slow")
final class FailoverCommandTest {

  @ParameterizedTest
  @ValueSource(strings = {"0", "1001", "-1"})
  void aBadNumberOfTriesIsRefusedWithASentence(String tries) {
    StringWriter err = new StringWriter();
    int exit =
        new CommandLine(new FailoverCommand())
            .setErr(new PrintWriter(err))
            .execute("--tries=" + tries);
    assertThat(exit).isEqualTo(2);
    assertThat(err.toString()).contains("--tries is " + tries + "; it must be between 1 and 1000");
  }

  @ParameterizedTest
  @CsvSource({
    "--rate=0, '--rate is 0; it must be between 1 and 100000'",
    "--rounds=0, '--rounds is 0; it must be between 1 and 1000'",
    "--earlier=src, is not a folder that contains the jars of kv-raft and kv-records"
  })
  void soIsABadRollingRestart(String option, String sentence) {
    StringWriter err = new StringWriter();

    int exit =
        new CommandLine(new FailoverCommand())
            .setErr(new PrintWriter(err))
            .execute("--only-restart", option);

    assertThat(exit).isEqualTo(2);
    assertThat(err.toString()).contains(sentence);
  }

  @Test
  @Timeout(600)
  void aRollingRestartTakesEveryNodeOnceAndFailsNoCall(@TempDir Path dir) throws Exception {
    List<String> quick = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
    try (RollingRestart run = new RollingRestart(dir, quick, 10)) {
      RestartResult result = new RestartResult("kvorum", run.measure(1));

      assertThat(result.restarts())
          .extracting(RestartResult.Restart::node)
          .containsExactlyInAnyOrder("n1", "n2", "n3");
      assertThat(result.restarts()).allMatch(one -> one.atStart().count() > 0);
      assertThat(result.calls().failed()).isZero();
    }
  }

  @Test
  void onlyTheStopsOfLeadersCountInTheirColumn() {
    Calls quick = new Calls(10, 0, 5);
    RestartResult result =
        new RestartResult(
            "kvorum",
            List.of(
                new RestartResult.Restart("n1", true, new Calls(10, 1, 90), quick, quick, 2_000),
                new RestartResult.Restart("n2", false, quick, quick, quick, 4_000)));

    assertThat(result.row()).contains("90 [90-90]", "5 [5-5]", "[2,000-4,000]", "1 of 60");
  }

  @Test
  void aRowTellsMedianAndSpread() {
    FaultResult result = new FaultResult("a fault", List.of(30.0, 10.0, 20.4), List.of(2L, 1L, 1L));
    assertThat(result.row()).contains("a fault", "3", "20 [10-30]", "1 [1-2]");
  }
}
