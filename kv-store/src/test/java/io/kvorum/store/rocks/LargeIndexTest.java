// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The index and the filter of a table file stand in pieces, which are read when they are needed.
 */
@Timeout(120)
@Tag("slow")
class LargeIndexTest {

  private static final int KEYS = 12_000;
  private static final byte[] VALUE = new byte[200];

  /** Holds the pieces of both, and some blocks of data. */
  private static final int TAIL_BYTES = 30_000;

  @TempDir Path dir;

  @Test
  void aDamagedPieceMakesNoKeyAbsent() throws IOException {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      List<Mutation> all =
          IntStream.range(0, KEYS).mapToObj(i -> Mutation.put(key(i), VALUE)).toList();
      store.applyMutations(all, List.of(), 1, 1);
      store.rewriteFiles(true);
    }
    Path table =
        DurableFiles.list(dir.resolve("gen-000001")).stream()
            .filter(file -> file.toString().endsWith(".sst"))
            .max(Comparator.comparingLong(file -> file.toFile().length()))
            .orElseThrow();
    byte[] whole = Files.readAllBytes(table);
    int refused = 0;
    int read = 0;
    for (int at = whole.length - TAIL_BYTES; at < whole.length; at += 1_500) {
      byte[] damaged = whole.clone();
      damaged[at] = (byte) ~damaged[at];
      Files.write(table, damaged);
      try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
        for (int i = 0; i < KEYS; i += 7) {
          assertThat(store.getAt(key(i), 1)).as("damage at %d", at).isEqualTo(VALUE);
        }
        read++;
      } catch (StoreCorruptException e) {
        refused++;
      }
    }
    assertThat(refused).as("without a piece of the index").isPositive();
    assertThat(read).as("without a piece of the filter").isPositive();
  }

  private static byte[] key(int i) {
    return ("k" + (100_000 + i)).getBytes(UTF_8);
  }
}
