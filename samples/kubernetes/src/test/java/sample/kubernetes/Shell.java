// SPDX-License-Identifier: Apache-2.0
package sample.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs command lines in a folder, with these variables and no others. */
record Shell(Path dir, Map<String, String> environment) {

  /** The exit code, and both streams. */
  record Result(int code, String output) {}

  /** The output of a line that must succeed. */
  String ok(String line) throws IOException, InterruptedException {
    Result result = run(line);
    assertThat(result.code()).as("%s%n%s", line, result.output()).isZero();
    return result.output();
  }

  /** The output of a line that must end with exit code 1. */
  String refused(String line) throws IOException, InterruptedException {
    Result result = run(line);
    assertThat(result.code()).as("%s%n%s", line, result.output()).isOne();
    return result.output();
  }

  Result run(String line) throws IOException, InterruptedException {
    Path log = Files.createTempFile(dir, "output", "");
    Process process = start(line, log);
    try {
      assertThat(process.waitFor(10, TimeUnit.MINUTES))
          .as("the end of %s%n%s", line, Files.readString(log))
          .isTrue();
      return new Result(process.exitValue(), Files.readString(log).strip());
    } finally {
      kill(process);
    }
  }

  Process start(String line, Path log) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-ec", line).directory(dir.toFile());
    builder.environment().clear();
    builder.environment().putAll(environment);
    builder
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    Process process = builder.start();
    process.getOutputStream().close();
    return process;
  }

  static void kill(Process process) {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }

  static String quote(Object word) {
    return "'" + word.toString().replace("'", "'\\''") + "'";
  }
}
