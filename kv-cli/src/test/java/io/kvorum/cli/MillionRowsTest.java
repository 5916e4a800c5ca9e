// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import java.io.BufferedWriter;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Import, export and check of a large table, each in a process with a heap of 256 MiB. It prints
 * the wall and processor times for a tenth of the rows and for all; {@code -Dkvorum.rows} sets
 * their number.
 */
@Tag("nightly")
@Timeout(3_600)
class MillionRowsTest {

  private static final int ROWS = Integer.getInteger("kvorum.rows", 1_000_000);

  record Order(long id, String reference, String city, BigDecimal total, LocalDate day) {}

  @ParameterizedTest
  @ValueSource(ints = {10, 1})
  void theHeapSuffices(int divisor, @TempDir Path dir) throws Exception {
    int rows = ROWS / divisor;
    Path input = dir.resolve("input.csv");
    try (BufferedWriter out = Files.newBufferedWriter(input)) {
      out.write("\"id\",\"reference\",\"city\",\"total\",\"day\"\n");
      for (int id = 0; id < rows; id++) {
        out.write(
            String.format(
                Locale.ROOT,
                "\"%d\",\"R%x\",\"city %d\",\"%d.50\",\"%s\"\n",
                id,
                id * 0x9E3779B9,
                id % 997,
                id,
                LocalDate.ofEpochDay(id % 20_000)));
      }
    }
    try (KvNode node = KvNode.open(dir.resolve("node"))) {
      Table.builder("orders", Order.class, "id", Long.class)
          .uniqueIndex("reference", "reference")
          .index("city", "city")
          .open(node.kv());
      Commands kv = new Commands(dir, requireNonNull(node.members().get("n1")).address(), rows);
      assertThat(kv.run("import", "input.csv")).contains(rows + " new");
      kv.run("check");
      kv.run("export", "rows.csv", "--without-base", "--without-expiries");
      assertThat(Files.mismatch(input, dir.resolve("rows.csv"))).isEqualTo(-1);
      for (String file : List.of("rows.jsonl", "rows.xlsx")) {
        kv.run("export", file);
        assertThat(kv.run("import", file)).contains(rows + " unchanged");
      }
    }
  }

  private record Commands(Path dir, String address, int rows) {
    String run(String command, String... files) throws IOException, InterruptedException {
      List<String> words = new ArrayList<>(List.of("tables", command, "--at", address, "orders"));
      Stream.of(files)
          .forEach(file -> words.add(file.startsWith("--") ? file : dir.resolve(file).toString()));
      long begin = System.nanoTime();
      Duration nodeBefore = processorTime(ProcessHandle.current()).orElse(Duration.ZERO);
      Duration used = Duration.ZERO;
      Process process =
          Run.process(dir, words.toArray(String[]::new))
              .redirectOutput(dir.resolve("out").toFile())
              .start();
      try {
        while (!process.waitFor(100, TimeUnit.MILLISECONDS)) {
          used = processorTime(process.toHandle()).orElse(used); // unknown once it has ended
        }
      } finally {
        process.destroyForcibly();
      }
      Duration node = processorTime(ProcessHandle.current()).orElse(nodeBefore).minus(nodeBefore);
      System.out.printf(
          Locale.ROOT,
          "%d rows, %s %s: %.1f s; processor time: command %.1f s, node %.1f s%n",
          rows,
          command,
          List.of(files),
          (System.nanoTime() - begin) / 1e9,
          used.toMillis() / 1e3,
          node.toMillis() / 1e3);
      String errors = Files.readString(dir.resolve("err"));
      assertThat(process.exitValue()).as(errors).isZero();
      return errors;
    }

    private static Optional<Duration> processorTime(ProcessHandle process) {
      return process.info().totalCpuDuration();
    }
  }
}
