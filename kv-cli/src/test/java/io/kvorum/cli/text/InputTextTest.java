// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class InputTextTest {

  /** A secret is passed like this, as /dev/stdin or by a shell's process substitution. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 20_000})
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "Linux: mkfifo")
  void aPipeIsReadLikeAFile(int lines, @TempDir Path folder) throws Exception {
    Path pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    String text = "s\u00e9cret\n".repeat(lines);
    FutureTask<Path> writing = new FutureTask<>(() -> Files.writeString(pipe, "\uFEFF" + text));
    new Thread(writing).start();

    StringWriter read = new StringWriter();
    try (InputStream in = Files.newInputStream(pipe)) {
      InputText.open(in, null).transferTo(read);
    }

    assertThat(writing).succeedsWithin(Duration.ofSeconds(30));
    assertThat(read.toString()).isEqualTo(text);
  }
}
