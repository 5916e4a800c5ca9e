// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.testkit.process.JavaCommand;
import io.kvorum.testkit.simulation.kernel.Plants;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** Plays {@link Rounds} in a child JVM that has the agent {@link PausePoints}. */
final class AdversaryJvm {

  /**
   * @param output all that the child has printed
   */
  record Run(int exitCode, String output) {}

  /* For the last round, with the waits that bound it. */
  private static final Duration OVERTIME = Duration.ofMinutes(6);

  private AdversaryJvm() {}

  /**
   * Plays, and prints each line of the child.
   *
   * @param plants faults to plant in the product, made of edits; see {@link Plants}
   */
  static Run run(Path folder, long seed, Duration time, String... plants) throws IOException {
    String classPath =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    Path edited = Files.createDirectory(folder.resolve("edited"));
    Plants.compileEdits(List.of(plants), edited, classPath);
    Path trace = Files.createDirectories(Path.of("target", "adversary")).resolve(seed + ".txt");
    List<String> options =
        List.of(
            "-Xmx1g",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-javaagent:" + writeAgent(folder.resolve("agent.jar")),
            "-cp",
            edited + File.pathSeparator + classPath);
    List<String> arguments =
        List.of("" + folder, "" + trace.toAbsolutePath(), "" + seed, "" + time.toSeconds());
    Process child =
        new ProcessBuilder(JavaCommand.of(folder, options, Rounds.class.getName(), arguments))
            .redirectErrorStream(true)
            .start();
    CompletableFuture.delayedExecutor(time.plus(OVERTIME).toSeconds(), TimeUnit.SECONDS)
        .execute(child::destroyForcibly);
    StringBuilder output = new StringBuilder();
    try (BufferedReader lines = child.inputReader(UTF_8)) {
      lines.lines().peek(System.out::println).forEach(line -> output.append(line).append('\n'));
      return new Run(child.onExit().join().exitValue(), output.toString());
    } finally {
      child.destroyForcibly();
    }
  }

  private static Path writeAgent(Path file) throws IOException {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", PausePoints.class.getName());
    new JarOutputStream(Files.newOutputStream(file), manifest).close();
    return file;
  }
}
