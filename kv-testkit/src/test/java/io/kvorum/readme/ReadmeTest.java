// SPDX-License-Identifier: Apache-2.0
package io.kvorum.readme;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.process.JavaCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The README's program is compiled and run as a reader would do it, on ports that are free. */
class ReadmeTest {

  private static final Path README = Path.of("..", "README.md");

  @TempDir Path folder;

  @Test
  void theProgramOfTheReadmeRuns() throws Exception {
    String program = program(Files.readString(README));
    List<Integer> ports = FreePorts.choose(3);
    for (int i = 0; i < 3; i++) {
      assertThat(program).contains("127.0.0.1:" + (7101 + i));
      program = program.replace("127.0.0.1:" + (7101 + i), "127.0.0.1:" + ports.get(i));
    }
    Path file = Files.writeString(folder.resolve("Hello.java"), program);
    Path out = folder.resolve("out");
    Path errors = folder.resolve("errors");
    Process process =
        new ProcessBuilder(
                JavaCommand.of(
                    folder,
                    List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
                    file.toString(),
                    List.of()))
            .directory(folder.toFile())
            .redirectOutput(out.toFile())
            .redirectError(errors.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("it ends").isTrue();
      assertThat(process.exitValue()).as("%s", Files.readString(errors, UTF_8)).isZero();
      assertThat(Files.readString(out, UTF_8)).contains("visits of /home: 1");
    } finally {
      process.destroyForcibly();
    }
  }

  private static String program(String page) {
    int start = page.indexOf("```java\n") + "```java\n".length();
    return page.substring(start, page.indexOf("```\n", start));
  }
}
