// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.age;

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

/** Each benchmark works, in a size that measures nothing. */
final class AgeCommandsTest {

  @TempDir Path folder;
  private final StringWriter said = new StringWriter();

  @Test
  void aBadOptionIsRefusedWithASentence() {
    assertThat(run(new CrowdCommand(), "--clients=5", "--paused=5")).isEqualTo(2);
    assertThat(said.toString()).contains("--paused is 5; it must be between 1 and 4");
  }

  @Test
  @Tag("nightly")
  void soak() {
    assertThat(run(new SoakCommand(), "--seconds=1", "--replicas=1")).as("%s", said).isZero();
    assertThat(said.toString()).contains("30 days in 25 rounds, 0 calls failed", "queue, us");
    assertThat(folder.resolve("soak.html")).content(UTF_8).contains("<title>threads</title>");
  }

  @Test
  @Tag("nightly")
  void clear() {
    assertThat(run(new ClearCommand(), "--keys=20000", "--seconds=1", "--replicas=1"))
        .as("%s", said)
        .isZero();
    assertThat(said.toString()).contains("while 20000 keys were cleared", "the lock was kept");
  }

  @Test
  @Tag("nightly")
  void start() {
    assertThat(run(new StartCommand(), "--mib=10", "--rounds=1")).as("%s", said).isZero();
    assertThat(folder.resolve("start.json")).content(UTF_8).contains("largeMillis");
  }

  @Test
  @Tag("nightly")
  void crowd() {
    assertThat(
            run(
                new CrowdCommand(),
                "--groups=2",
                "--clients=3",
                "--paused=1",
                "--seconds=1",
                "--heap=1024"))
        .as("%s", said)
        .isZero();
    assertThat(said.toString()).contains("during the pause", "the node: ready");
  }

  private int run(AgeCommand command, String... options) {
    PrintWriter out = new PrintWriter(said);
    return new CommandLine(command)
        .setOut(out)
        .setErr(out)
        .execute(
            Stream.concat(Stream.of(options), Stream.of("--out=" + folder)).toArray(String[]::new));
  }
}
