// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An export holds its snapshot while its reader stalls beyond the store's retention. Its cursor
 * alone would outlast that too, but not the loss of its member, and it serves no later table.
 */
@Tag("slow")
@Timeout(300)
final class SlowExportTest {

  private static final Duration RETENTION = Duration.ofSeconds(2);
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final byte[] MARK = "mark".getBytes(UTF_8);

  /** Of 50 KB each: more than a pipe and the pages of a cursor hold. */
  private static final long ROWS = 120;

  record Note(long id, String text) {}

  @ParameterizedTest
  @ValueSource(strings = {"export --keys=hex", "tables export notes"})
  void anExportWaitsForItsReader(String command, @TempDir Path dir) throws Exception {
    try (LocalCluster cluster =
        LocalCluster.start(
            dir.resolve("cluster"),
            1,
            node -> node.retention(RETENTION).requestTimeout(PATIENCE))) {
      Table<Long, Note> notes =
          Table.builder("notes", Note.class, "id", Long.class).open(cluster.awaitKv());
      LongStream.range(0, ROWS).forEach(id -> notes.put(new Note(id, "x".repeat(50_000))));
      notes.put(new Note(ROWS, "before"));
      String line = command + " - --format=json --at=" + cluster.address("n1");

      Process export = Run.process(dir, line.split(" ", -1)).start();
      try {
        assertThat(export.getInputStream().read()).isEqualTo('{');
        ReplicatedKv kv = cluster.awaitKv();
        ReadOptions begun = ReadOptions.at(kv.put(MARK, MARK).timestamp());
        await()
            .during(RETENTION.multipliedBy(3))
            .atMost(PATIENCE)
            .until(() -> {
              notes.put(new Note(ROWS, "meanwhile"));
              return export.isAlive();
            });
        assertThat(kv.get(MARK, begun)).isEqualTo(MARK);
        String rest = new String(export.getInputStream().readAllBytes(), UTF_8);

        assertThat(export.waitFor()).as(Files.readString(dir.resolve("err"))).isZero();
        assertThat(rest.replace("x", "")).contains("before").doesNotContain("meanwhile");
        await()
            .atMost(PATIENCE)
            .untilAsserted(() ->
                assertThatThrownBy(() -> kv.get(MARK, begun))
                    .isInstanceOf(ReadTimestampCompactedException.class));
      } finally {
        export.destroyForcibly();
      }
    }
  }
}
