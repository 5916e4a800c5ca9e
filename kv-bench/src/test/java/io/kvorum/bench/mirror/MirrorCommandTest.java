// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.mirror;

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

@Tag("slow")
final class MirrorCommandTest {

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... arguments) {
    return new CommandLine(new MirrorCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(arguments);
  }

  @Test
  void aBadOptionIsRefusedWithASentence(@TempDir Path folder) {
    assertThat(run("--entries=0", "--out=" + folder)).isEqualTo(2);
    assertThat(err.toString()).contains("--entries is 0; it must be between 1 and 10000000");
  }

  @Test
  void aSmallMapGivesAllFigures(@TempDir Path folder) throws IOException {
    Path results = folder.resolve("out");
    int exit =
        run("--out=" + results, "--dir=" + folder, "--replicas=1", "--entries=50", "--seconds=1");
    assertThat(err.toString()).isEmpty();
    assertThat(exit).isZero();
    assertThat(out.toString()).contains("complete with 50 entries", "changes/s");
    JsonNode result = new ObjectMapper().readTree(results.resolve("mirror.json").toFile());
    assertThat(result.get("getNanos").asDouble()).isPositive();
    assertThat(result.get("changesPerSecond").asDouble()).isPositive();
  }
}
