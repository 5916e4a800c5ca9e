// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Commands that come through a pipe. */
@Timeout(120)
@Tag("slow")
@Tag("gate")
final class ShellTest {

  @TempDir Path folder;
  private Path data = Path.of("");

  @BeforeEach
  void fill() {
    data = folder.resolve("data");
    try (KvNode node = KvNode.open(data)) {
      node.awaitLeader(Duration.ofSeconds(30));
      var _ = node.kv().put("@key".getBytes(UTF_8), "its value".getBytes(UTF_8));
    }
  }

  private Run shell(String input) throws Exception {
    String history = folder.resolve("history").toString();
    return Run.alone(folder, input, "shell", "--dir", data.toString(), "--history", history);
  }

  @Test
  void the_last_line_needs_no_end() throws Exception {
    Run run = shell("get nothing\nget @key");
    assertThat(run.err()).contains("there is no key nothing");
    assertThat(run.out()).contains("its value");
    assertThat(run.code()).isZero();
    assertThat(shell("get @key\nget nothing").code()).isEqualTo(1);
  }

  @Test
  void a_script_with_a_failed_line_fails() throws Exception {
    Run run =
        shell(
            """
            put json "{\\"a\\":\\"b\\"}"
            put open "unclosed value
            # a comment
            put two words here
            help get
            put\tlast 'a\tb'
            scan --from b
            """);
    assertThat(run.code()).isEqualTo(2);
    assertThat(run.err().lines().filter(line -> line.endsWith("has failed")))
        .containsExactly("kv: line 1 has failed", "kv: line 2 has failed", "kv: line 4 has failed");
    assertThat(run.err()).contains("does not escape quotes", "the quote \" is not closed");
    assertThat(run.out()).contains("Prints the value of a key", "kv> last\ta\\tb");
    assertThat(run.out().lines().filter(line -> line.contains("committed"))).hasSize(1);
  }

  @Test
  void each_command_counts_anew() throws Exception {
    String export = "export --json " + folder;
    Run run = shell(export + "/a.jsonl\n" + export + "/b.jsonl\n");
    assertThat(run.out().lines().filter(line -> line.contains("entries")))
        .as(run.err())
        .hasSize(2)
        .allMatch(line -> line.contains("\"entries\":1,"));
  }
}
