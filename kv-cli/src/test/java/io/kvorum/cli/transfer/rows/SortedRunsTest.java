// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SortedRunsTest {

  @Test
  void keysAreUnsignedBytes() throws IOException {
    assertThat(spooled(1, 200, 3, 128, 127)).containsExactly(3L, 127L, 128L, 200L);
  }

  @Test
  void aRunEndsWithTheRowThatFillsIt() throws IOException {
    assertThat(spooled(3 << 20, 7, 6, 5, 4, 3, 2, 1)).containsExactly(5L, 6L, 7L, 2L, 3L, 4L, 1L);
  }

  /* The line of each row is its key. */
  private static List<Long> spooled(int rowBytes, int... keys) throws IOException {
    Map<String, Object> fields = Map.of("text", "x".repeat(rowBytes));
    List<Long> lines = new ArrayList<>();
    try (SortedRuns runs = new SortedRuns()) {
      for (int key : keys) {
        runs.add(new byte[] {(byte) key}, new RowSpool.Change(key, rowBytes, 0, 0, fields));
      }
      runs.forEach(row -> {
        assertThat(row.fields()).isEqualTo(fields);
        lines.add(row.line());
      });
    }
    return lines;
  }
}
