// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The jars of the previous release, with its RocksDB and Ratis. The property {@code
 * kvorum.released} names the folder into which {@code .ci/released} has built them.
 */
record Release(Path jars) {

  static final String VERSION = "0.11.0";

  /** The highest feature level that it knows. A rollback needs a cluster that was held there. */
  static final int LEVEL = 5;

  /** The options of a child JVM. */
  static final List<String> JVM =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  private static final long PATIENCE_MINUTES = 5;

  /** Skips the test without the property. */
  static Release previous() {
    String released = System.getProperty("kvorum.released", "");
    assumeFalse(released.isEmpty(), "-Dkvorum.released names no folder with released jars");
    Path jars = Path.of(released, VERSION).toAbsolutePath();
    assertThat(jars).isDirectoryContaining("glob:**kv-raft*.jar");
    return new Release(jars);
  }

  /** The arguments with which {@link OlderRelease} runs a program on these jars. */
  List<String> arguments(String program, List<String> own) {
    List<String> arguments = new ArrayList<>(List.of(jars.toString(), program));
    arguments.addAll(own);
    return arguments;
  }

  /** Runs a program on these jars, which must succeed, and returns its output. */
  String run(Path folder, String program, String... own) throws IOException, InterruptedException {

    Path out = Files.createTempFile(folder, "out", ".txt");
    Path err = Files.createTempFile(folder, "err", ".txt");
    Process process =
        new ProcessBuilder(
                JavaCommand.of(
                    folder, JVM, OlderRelease.class.getName(), arguments(program, List.of(own))))
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      assertThat(process.waitFor(PATIENCE_MINUTES, TimeUnit.MINUTES)).as("it has ended").isTrue();
      assertThat(process.exitValue())
          .as("%s%s", Files.readString(out), Files.readString(err))
          .isZero();
      return Files.readString(out);
    } finally {
      process.destroyForcibly();
    }
  }
}
