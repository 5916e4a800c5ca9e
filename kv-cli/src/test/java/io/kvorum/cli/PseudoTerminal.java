// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.testkit.process.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The kv command on a terminal, which {@code script} of util-linux provides. It runs from the jar
 * that the property {@code kvorum.jar} names, or else from this class path.
 */
final class PseudoTerminal implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Path screen;
  private final Process process;
  private int seen;

  PseudoTerminal(Path folder, String... arguments) throws IOException {
    screen = Files.createTempFile(folder, "screen", ".txt");
    String line =
        command(folder, List.of(arguments)).stream()
            .map(word -> "'" + word.replace("'", "'\\''") + "'")
            .collect(Collectors.joining(" ", "stty rows 24 cols 100 && exec ", ""));
    ProcessBuilder script =
        new ProcessBuilder("script", "--quiet", "--return", "--command", line, "/dev/null");
    script.environment().putAll(Map.of("TERM", "xterm", "SHELL", "/bin/sh"));
    process = script.redirectErrorStream(true).redirectOutput(screen.toFile()).start();
  }

  private static List<String> command(Path folder, List<String> arguments) {
    List<String> options = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-Duser.home=" + folder);
    String jar = System.getProperty("kvorum.jar");
    if (jar == null) {
      return JavaCommand.of(folder, options, Kv.class.getName(), arguments);
    }
    List<String> command = new ArrayList<>(options);
    command.addFirst(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Djava.io.tmpdir=" + folder, "-jar", jar));
    command.addAll(arguments);
    return command;
  }

  /** Waits for each text in turn, behind the texts that were awaited before. */
  PseudoTerminal shows(String... texts) throws IOException {
    for (String text : texts) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> {
            if (process.isAlive()) {
              assertThat(all().substring(seen)).contains(text);
            }
          });
      assertThat(all().substring(seen)).contains(text);
      seen = all().indexOf(text, seen) + text.length();
    }
    return this;
  }

  PseudoTerminal type(String keys) throws IOException {
    process.outputWriter(ISO_8859_1).append(keys).flush();
    return this;
  }

  /** Waits for this exit code, and returns all that the command has printed. */
  String ends(int code) throws IOException, InterruptedException {
    assertThat(process.waitFor(PATIENCE)).as("the end of:%n%s", all()).isTrue();
    assertThat(process.exitValue()).as("the exit code of:%n%s", all()).isEqualTo(code);
    assertThat(all()).doesNotContain("Exception", "\tat ", "jline");
    return all();
  }

  private String all() throws IOException {
    return Files.readString(screen, ISO_8859_1);
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }
}
