// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.rocks.db.Durability;
import io.kvorum.store.rocks.db.FailStop;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StoreFilesTest {

  private static final int KEYS = 64;
  private static final int VALUE_BYTES = 16 << 10;
  private static final long BYTES = (long) KEYS * VALUE_BYTES;

  @TempDir Path dir;

  @Test
  void collectedVersionsAreKnownAfterARestartAndLeaveTheDisk() {
    try (RocksMvccStore store = filled()) {
      assertThat(store.files().bytesOf(KeyRange.prefix(new byte[] {1})))
          .isBetween(BYTES * 9 / 10, BYTES * 11 / 10);
      store.deletePrefixAt(new byte[] {1}, null, 3);
      store.rewriteFiles(false);
      assertThat(store.files().collectedBytes()).isZero();
      store.compact(3, () -> false);
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      store.compact(3, () -> false);
      assertThat(store.files().collectedBytes()).isGreaterThan(BYTES / 2);

      assertThat(store.files().compact(BYTES / 2, () -> false)).isFalse();
      assertThat(store.files().collectedBytes()).isPositive();
      assertThat(store.files().compact(BYTES / 2, () -> true)).isTrue();

      assertThat(store.files().collectedBytes()).isZero();
      assertThat(store.fileBytes()).isLessThan(BYTES * 11 / 10);
      assertThat(store.scanAt(KeyRange.all(), 1_000, 3)).hasSize(KEYS);
    }
  }

  @Test
  void aCancelledCompactionIsNoFailure() {
    try (Engine engine =
        Engine.open(
            dir,
            StoreOptions.defaults(),
            null,
            CacheLimits.USUAL,
            Durability.of(SyncMode.SYNC),
            new FailStop(dir),
            /* create= */ true)) {
      engine.database().closing();
      assertThat(engine.database().compact(null, null, false)).isFalse();
      engine.database().flush();
      engine.checkWorking();
    }
  }

  @Test
  void aChangedBitIsFoundWithoutStoppingTheStore() throws IOException {
    try (RocksMvccStore store = filled()) {
      Path table =
          Collections.max(
              store.files().tables(), Comparator.comparingLong(file -> file.toFile().length()));
      assertThat(store.files().damage(table)).isEmpty();
      assertThat(store.files().damage(table.resolveSibling("999.sst"))).as("not in use").isEmpty();

      byte[] content = Files.readAllBytes(table);
      int properties =
          new String(content, StandardCharsets.ISO_8859_1).indexOf("BytewiseComparator");
      for (int offset : new int[] {content.length / 2, properties - 40}) {
        byte[] changed = content.clone();
        changed[offset] ^= 1;
        Files.write(table, changed, StandardOpenOption.WRITE);
        assertThat(store.files().damage(table).orElseThrow()).contains(table + " is damaged");
      }
      assertThat(store.lastCommitTs()).isEqualTo(2);
    }
  }

  private RocksMvccStore filled() {
    Random random = new Random(1);
    List<Mutation> puts = new ArrayList<>();
    for (int i = 0; i < 2 * KEYS; i++) {
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      puts.add(Mutation.put(new byte[] {(byte) (i % 2), (byte) i}, value));
    }
    RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults());
    store.applyMutations(puts, List.of(), 1, 2);
    store.rewriteFiles(true);
    return store;
  }
}
