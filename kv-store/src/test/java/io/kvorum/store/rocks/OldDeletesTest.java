// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Cancellation;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Scans do not step over what was deleted long ago, by RocksDB's own count. */
@SuppressWarnings("NullAway.Init")
final class OldDeletesTest {

  private static final int KEYS = 5_000;
  private static final int RUN = 500;
  private static final KeyRange QUEUE = KeyRange.prefix("q".getBytes(UTF_8));
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);

  @TempDir Path dir;
  private RocksMvccStore store;
  private RocksDB any;
  private long ts;

  @BeforeEach
  void open() throws RocksDBException {
    store = RocksMvccStore.open(dir.resolve("store"), OPTIONS);
    any = RocksDB.open(dir.resolve("any").toString()); // the counts belong to the thread
  }

  @AfterEach
  void close() {
    store.close();
    any.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTakeFromAQueueOlderThanTheRetentionSkipsNothing(boolean isInFiles) {
    for (int first = 0; first < KEYS; first += RUN) {
      write(first, RUN, i -> Mutation.put(key(i), new byte[1]));
      write(first, RUN, i -> Mutation.delete(key(i)));
    }
    write(KEYS, 1, i -> Mutation.put(key(i), new byte[1]));
    if (isInFiles) {
      store.rewriteFiles(false);
    }
    store.compact(ts, Cancellation.NEVER);

    assertThat(skipped(() -> assertHoldsOnly(key(KEYS), store.scanAt(QUEUE, 2, ts)))).isZero();
    assertThat(skipped(() -> assertHoldsOnly(key(KEYS), store.reverseScanAt(QUEUE, 2, ts))))
        .isZero();
    assertThat(skipped(() -> assertThat(firstChanged(ts)).isNull())).isZero();

    write(RUN + 1, 1, i -> Mutation.put(key(i), new byte[1]));
    assertThat(skipped(() -> assertHoldsOnly(key(RUN + 1), store.scanAt(QUEUE, 1, ts)))).isZero();
    assertThat(firstChanged(ts - 1)).isEqualTo(key(RUN + 1));
  }

  /** No dead range is known of keys that were deleted one by one, or before a restart. */
  @Test
  void scansThatKeepSkippingKeysHaveTheirRangeCompacted() {
    write(0, KEYS + 1, i -> Mutation.put(key(i), new byte[1]));
    write(0, KEYS, i -> Mutation.delete(key(i)));
    store.compact(ts, Cancellation.NEVER);
    store.close();
    store = RocksMvccStore.open(dir.resolve("store"), OPTIONS);

    assertCuredByCompaction(() -> assertHoldsOnly(key(KEYS), store.scanAt(QUEUE, 1, ts)));
  }

  @Test
  void scansThatKeepSkippingStateRecordsHaveTheirRangeCompacted() {
    apply(batch -> IntStream.rangeClosed(0, KEYS).forEach(i -> batch.putRecord(key(i), key(i))));
    apply(batch -> IntStream.rangeClosed(1, KEYS).forEach(i -> batch.deleteRecord(key(i))));

    assertCuredByCompaction(() -> assertHoldsOnly(key(0), store.scanRecords(QUEUE, 2)));
  }

  @Test
  void aKeyBehindCollectedOnesCountsInTheCheckOfARange() {
    write(0, KEYS + 1, i -> Mutation.put(key(i), new byte[1], i < 2 || i == KEYS ? 0 : 2));
    write(0, 1, i -> Mutation.put(key(i), new byte[1]));
    store.compact(ts, Cancellation.NEVER);

    try (RaftBatch batch = store.openRaftBatch()) {
      KeyRange live = KeyRange.of(key(0), key(1));
      assertThat(skipped(() -> assertThat(batch.firstKeyChanged(live, ts, ts, 2)).isNull()))
          .isLessThan(KEYS / 10);
      assertThatThrownBy(() -> batch.firstKeyChanged(KeyRange.from(key(0)), ts, ts, 2))
          .isInstanceOf(InvalidArgumentException.class);
    }
  }

  private void assertCuredByCompaction(Runnable scan) {
    assertThat(skipped(scan)).isGreaterThanOrEqualTo(KEYS);
    assertThat(store.files().hasSkipped()).as("one scan is not worth a compaction").isFalse();

    for (int scans = 0; !store.files().hasSkipped(); scans++) {
      assertThat(scans).isLessThan(1_000);
      scan.run();
    }
    store.files().compactSkipped();

    assertThat(store.files().hasSkipped()).isFalse();
    assertThat(skipped(scan)).isZero();
  }

  private static void assertHoldsOnly(byte[] key, List<KeyValue> found) {
    assertThat(found).extracting(KeyValue::key).containsExactly(key);
  }

  private long skipped(Runnable work) {
    PerfContext counts = any.getPerfContext();
    counts.reset();
    work.run();
    return counts.getInternalDeleteSkippedCount();
  }

  private byte @Nullable [] firstChanged(long since) {
    try (RaftBatch batch = store.openRaftBatch()) {
      return batch.firstKeyChanged(QUEUE, since, ts + 1, KEYS);
    }
  }

  private void write(int first, int keys, IntFunction<Mutation> mutation) {
    List<Mutation> mutations = IntStream.range(first, first + keys).mapToObj(mutation).toList();
    apply(batch -> batch.applyMutationsRaft(mutations, List.of(), ts, ts));
  }

  private void apply(Consumer<RaftBatch> writes) {
    ts++;
    try (RaftBatch batch = store.openRaftBatch()) {
      writes.accept(batch);
      batch.commit(new LogPosition(1, ts));
    }
  }

  private static byte[] key(int i) {
    return ("q" + (100_000 + i)).getBytes(UTF_8);
  }
}
