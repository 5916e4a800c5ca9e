// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/** After a purge, only the first page steps over the deleted keys. */
final class PurgedRangeTest {
  private static final int PURGED = 5_000;
  private static final byte[] LOW = "a".getBytes(UTF_8);
  private static final byte[] HIGH = "z".getBytes(UTF_8);

  @TempDir Path dir;
  private RocksMvccStore store;
  private ThreadReads reads;

  /* A write learns only the run at its lowest deleted key, and a live key ends that one. */
  @BeforeEach
  void purge() throws RocksDBException {
    reads = new ThreadReads(dir.resolve("any"));
    store =
        RocksMvccStore.open(
            dir.resolve("store"), StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC));
    write(List.of(Mutation.put(LOW, LOW), Mutation.put(HIGH, HIGH)));
    write(
        IntStream.rangeClosed(0, PURGED)
            .<Mutation>mapToObj(i -> Mutation.delete(i == 0 ? new byte[1] : key(i)))
            .toList());
  }

  @AfterEach
  void close() {
    store.close();
    reads.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSecondPageSkipsThemWithoutAWrite(boolean reverse) {
    assertThat(reads.steps(() -> page(reverse))).isGreaterThan(PURGED);
    assertThat(reads.steps(() -> page(reverse))).isLessThan(DeadRanges.MIN_KEYS);

    write(List.of(Mutation.put(key(77), key(77))));
    assertThat(store.scanAt(KeyRange.from(key(0)), 1, 3).get(0).key()).isEqualTo(key(77));
  }

  @Test
  void soDoesItAfterAnInstalledCheckpoint() {
    var _ = store.checkpoint(dir.resolve("checkpoint"));
    store.installCheckpoint(dir.resolve("checkpoint"));
    assertThat(reads.steps(() -> page(false))).isGreaterThan(PURGED);
    assertThat(reads.steps(() -> page(false))).isLessThan(DeadRanges.MIN_KEYS);
  }

  @Test
  void aReaderThatGetsNoMutexLeavesTheLearningToWrites() {
    try (RaftBatch open = store.openRaftBatch()) {
      CompletableFuture.runAsync(() -> page(false)).join();
      page(false);
    }
    for (int i = 0; i < 3; i++) {
      write(List.of(Mutation.put(HIGH, HIGH)));
    }
    assertThat(reads.steps(() -> page(false))).isLessThan(DeadRanges.MIN_KEYS);
  }

  private void page(boolean reverse) {
    assertThat(store.entriesAt(KeyRange.all(), reverse, 2, store.lastCommitTs()))
        .extracting(stored -> stored.entry())
        .extracting(KeyValue::key)
        .containsExactlyInAnyOrder(LOW, HIGH);
  }

  private void write(List<Mutation> mutations) {
    long ts = store.lastCommitTs() + 1;
    store.applyMutationsRaft(new LogPosition(1, ts), mutations, List.of(), ts, ts);
  }

  private static byte[] key(int i) {
    return ("k" + (100_000 + i)).getBytes(UTF_8);
  }
}
