// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.contention;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class ContentionCommandTest {

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... arguments) {
    return new CommandLine(new ContentionCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(arguments);
  }

  @Test
  void aBadOptionIsRefusedWithASentence(@TempDir Path folder) {
    assertThat(run("--callers=2", "--out=" + folder)).isEqualTo(2);
    assertThat(err.toString()).contains("--callers is 2; it must be between 3 and 1024");
  }

  @Test
  @Tag("slow")
  void aShortRunGivesAllFigures(@TempDir Path folder) throws IOException {
    int exit =
        run(
            "--out=" + folder,
            "--callers=6",
            "--rounds=1",
            "--seconds=1",
            "--warmup=0",
            "--waiters=6",
            "--locks=12",
            "--lease-seconds=1");
    assertThat(err.toString()).isEmpty();
    assertThat(exit).isZero();
    assertThat(out.toString())
        .contains("adds to one key from 6 threads", "among 6 waiters", "one lease with 12 locks");
    JsonNode report = new ObjectMapper().readTree(folder.resolve("contention.json").toFile());
    assertThat(report.at("/hotKey/mergeShares")).hasSize(3);
    assertThat(report.at("/handOvers/entries").asDouble()).isPositive();
    assertThat(report.at("/busyLease/locks").asInt()).isEqualTo(12);
  }
}
