// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a program of a test in a JVM of its own. */
final class OwnJvm {

  static final String CLASS_PATH = System.getProperty("java.class.path");

  private OwnJvm() {}

  /** Runs {@code java} in a folder, and returns its output. It must end in time, with status 0. */
  static String run(Path folder, Duration bound, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(arguments));
    Path output = folder.resolve("output");
    Process child =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasEnded = child.waitFor(bound.toMillis(), TimeUnit.MILLISECONDS);
      String printed = Files.readString(output);
      assertThat(hasEnded).as("ended within %s: %s", bound, printed).isTrue();
      assertThat(child.exitValue()).as("%s", printed).isZero();
      return printed;
    } finally {
      child.destroyForcibly();
    }
  }
}
