// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The benchmark works, in a size that measures nothing. */
final class SoakCommandTest {

  @TempDir Path folder;
  private final StringWriter said = new StringWriter();

  @Test
  void aBadOptionIsRefusedWithASentence() {
    assertThat(run("--replicas=6")).isEqualTo(2);
    assertThat(said.toString()).contains("--replicas is 6; it must be between 1 and 5");
  }

  @Test
  @Tag("nightly")
  void soak() {
    assertThat(run("--seconds=1", "--replicas=1")).as("%s", said).isZero();
    assertThat(said.toString()).contains("30 days in 25 rounds, 0 calls failed", "queue, us");
    assertThat(folder.resolve("soak.html")).content(UTF_8).contains("<title>threads</title>");
  }

  private int run(String... options) {
    PrintWriter out = new PrintWriter(said);
    return new CommandLine(new SoakCommand())
        .setOut(out)
        .setErr(out)
        .execute(
            Stream.concat(Stream.of(options), Stream.of("--out=" + folder)).toArray(String[]::new));
  }
}
