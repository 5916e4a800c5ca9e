// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Finds and runs the machine's programs, such as a compiler or {@code openssl}. Public only for the
 * module's other packages and the benchmarks.
 *
 * @hidden
 */
public final class Programs {

  private Programs() {}

  /** The path of a program on the {@code PATH}, or in the folders of the administrator's tools. */
  public static Optional<String> find(String name) {
    String path = System.getenv().getOrDefault("PATH", "");
    return Stream.concat(
            Stream.of(path.split(File.pathSeparator, -1)), Stream.of("/usr/sbin", "/sbin"))
        .map(folder -> new File(folder, name))
        .filter(File::canExecute)
        .map(File::getPath)
        .findFirst();
  }

  /**
   * Runs a program to its end.
   *
   * @throws IOException if it cannot start, fails, or takes longer; the message has its output
   */
  public static void run(int limitSeconds, ProcessBuilder program) throws IOException {
    Path output = Files.createTempFile("kvorum-program", ".txt");
    try {
      program.redirectErrorStream(true).redirectOutput(output.toFile());
      if (!succeeds(program.start(), limitSeconds)) {
        String said = new String(Files.readAllBytes(output), StandardCharsets.UTF_8).strip();
        throw new IOException(String.join(" ", program.command()) + " has failed: " + said);
      }
    } finally {
      Files.delete(output);
    }
  }

  private static boolean succeeds(Process process, int limitSeconds) throws IOException {
    try {
      process.getOutputStream().close();
      return process.waitFor(limitSeconds, TimeUnit.SECONDS) && process.exitValue() == 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for a program");
    } finally {
      process.destroyForcibly();
    }
  }
}
