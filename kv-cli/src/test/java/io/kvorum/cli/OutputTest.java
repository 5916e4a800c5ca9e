// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.raft.KvNode;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of output that cannot be written. */
@Timeout(120)
@Tag("slow")
final class OutputTest {

  private static final File FULL = new File("/dev/full");

  /** More than a pipe holds. */
  private static final int LONG = 300_000;

  @TempDir Path folder;
  private String data = "";

  @BeforeEach
  void fill() {
    Path dir = folder.resolve("data");
    data = dir.toString();
    try (KvNode node = KvNode.open(dir)) {
      node.awaitLeader(Duration.ofSeconds(30));
      for (String key : new String[] {"a", "b", "c"}) {
        var _ = node.kv().put(key.getBytes(UTF_8), "x".repeat(LONG).getBytes(UTF_8));
      }
    }
  }

  @Test
  void output_that_does_not_fit_on_the_disk_is_a_failure() throws Exception {
    assumeTrue(FULL.exists(), "Linux: /dev/full");
    assertFails("--help");
    assertFails("get", "--dir", data, "a");
    assertFails("get", "--dir", data, "--raw", "a");
    assertFails("scan", "--dir", data);
    assertFails("export", "--dir", data, "-");
  }

  private void assertFails(String... arguments) throws IOException, InterruptedException {
    Run run = Run.into(FULL, folder, "", arguments);
    assertThat(run.code()).as("%s: %s", arguments[0], run.err()).isEqualTo(1);
    assertThat(run.err()).startsWith("kv: standard output could not be written: ").hasLineCount(1);
  }

  @Test
  void a_reader_that_has_seen_enough_ends_a_command_quietly() throws Exception {
    assertEndsQuietly("get", "--dir", data, "--raw", "a");
    assertEndsQuietly("scan", "--dir", data);
    assertEndsQuietly("export", "--dir", data, "-");
  }

  private void assertEndsQuietly(String... arguments) throws IOException, InterruptedException {
    Process process = Run.process(folder, arguments).start();
    try (InputStream out = process.getInputStream()) {
      assertThat(out.readNBytes(10)).hasSize(10);
    }
    assertThat(process.waitFor()).isZero();
    assertThat(Files.readString(folder.resolve("err"))).isEmpty();
  }
}
