// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.rocks.ThreadReads.Blocks;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/** A scan of three times the block cache leaves the blocks of other calls there. */
@SuppressWarnings("NullAway.Init")
final class LongScansTest {
  private static final int VALUE_BYTES = 1_000;
  private static final int KEYS = 27_000;
  private static final KeyRange ALL = KeyRange.of(key(0), key(KEYS));
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults()
          .withFsmSyncMode(SyncMode.NOWAL)
          .withMaxValueBytes(VALUE_BYTES)
          .withMemoryBudget(9L << 20);

  /** Each in a block of its own, which is read once: RocksDB does not protect such blocks. */
  private static final int USED_KEYS = 300;

  @TempDir static Path filled;
  private RocksMvccStore store;
  private ThreadReads reads;
  private long ts;

  @BeforeAll
  static void fill() {
    try (RocksMvccStore store = RocksMvccStore.open(filled, OPTIONS)) {
      for (int at = 1; at <= KEYS / 1_000; at++) {
        List<Mutation> puts =
            IntStream.range(1_000 * (at - 1), 1_000 * at)
                .<Mutation>mapToObj(i -> Mutation.put(key(i), new byte[VALUE_BYTES]))
                .toList();
        store.applyMutationsRaft(new LogPosition(1, at), puts, List.of(), at, at);
      }
      store.rewriteFiles(true);
    }
  }

  @BeforeEach
  void open(@TempDir Path scratch) throws RocksDBException {
    reads = new ThreadReads(scratch);
    store = RocksMvccStore.open(filled, OPTIONS);
    ts = store.lastCommitTs();
  }

  @AfterEach
  void close() {
    store.close();
    reads.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void byOneCursor(boolean reverse) {
    assertEvictsNothing(() -> scan(reverse));
  }

  @ParameterizedTest
  @CsvSource({"20, 0, false", "20, 1, true", "500, 1, false", "500, 0, true"})
  void byPages(int size, int lookahead, boolean reverse) {
    assertEvictsNothing(() -> {
      int seen = 0;
      for (KeyRange rest = ALL; seen < KEYS; seen += size) {
        List<KeyValue> page =
            reverse
                ? store.reverseScanAt(rest, size + lookahead, ts)
                : store.scanAt(rest, size + lookahead, ts);
        assertThat(page.get(0).key()).isEqualTo(key(reverse ? KEYS - 1 - seen : seen));
        rest = Ranges.after(rest, page.get(size - 1).key(), reverse);
      }
    });
  }

  @Test
  void byPagesBetweenWhichOthersAreRead() {
    assertEvictsNothing(() -> {
      for (int first = 0; first < KEYS; first += 500) {
        assertThat(store.scanAt(KeyRange.from(key(first)), 501, ts)).isNotEmpty();
        for (int i = 0; i < 40; i++) {
          assertThat(store.scanAt(KeyRange.from(key(0)), 20, ts)).hasSize(20);
        }
      }
    });
  }

  @Test
  void byStepsThatReadAndCheckTheirRange() {
    assertEvictsNothing(() -> {
      for (int first = 0; first < KEYS; first += 500) {
        KeyRange step = KeyRange.of(key(first), Ranges.behind(key(first + 499), false));
        assertThat(store.scanAt(step, 500, ts)).hasSize(500);
        try (RaftBatch batch = store.openRaftBatch()) {
          assertThat(batch.firstKeyChanged(step, ts, ts, 500)).isNull();
        }
      }
    });
  }

  @Test
  void byACountInSteps() {
    assertEvictsNothing(() -> {
      for (byte[] at = key(0); at != null; ) {
        KeyCount rest = new KeyCount(List.of(KeyRange.from(at)), false, Long.MAX_VALUE);
        at = store.queryAt(rest, ts, () -> false).stop();
      }
    });
  }

  @Test
  void byASnapshotStream() {
    assertEvictsNothing(() -> {
      try (MvccSnapshot snapshot = store.snapshot()) {
        snapshot.writeTo(OutputStream.nullOutputStream());
      }
    });
  }

  /** The control. */
  @Test
  void getsOfAllKeysDoEvict() {
    use();
    IntStream.range(0, KEYS / 2).forEach(i -> store.getAt(key(KEYS / 2 + i), ts));
    assertThat(reads.missedBlocks(this::use)).isGreaterThan(USED_KEYS / 3);
  }

  @Test
  void aLongScanThatFitsIsCached() {
    Runnable scan = () -> assertThat(store.scanAt(ALL, KEYS / 10, ts)).hasSize(KEYS / 10);
    assertThat(reads.missedBlocks(scan)).isPositive();
    assertThat(reads.missedBlocks(scan)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, KEYS / 2, KEYS - 100})
  void aRepeatedPageIsCachedAfterALongScan(int first) {
    scan(false);
    Runnable page = () -> assertThat(store.scanAt(KeyRange.from(key(first)), 100, ts)).hasSize(100);
    for (int i = 0; i < 50; i++) {
      assertThat(reads.missedBlocks(page)).isLessThanOrEqualTo(i == 0 ? 100 : 0);
    }
  }

  @ParameterizedTest
  @CsvSource({"1000, false, 0", "1000, true, 0", "100, false, 0", "100, true, 0", "1000, false, 5"})
  void aRepeatedScanEntersAFullCache(int pageSize, boolean reverse, int slide) {
    fillCache();
    List<Blocks> runs =
        IntStream.range(0, 3)
            .mapToObj(run -> reads.blocks(() -> report(run * slide, pageSize, reverse)))
            .toList();
    assertThat(runs.get(1).found())
        .as("the first run has left most of it out")
        .isLessThan(runs.get(2).found() / 2);
    assertThat(runs.get(2).missed())
        .as("its new keys, and the one after its end")
        .isLessThan(slide + 2);
  }

  @Test
  void aRepeatedScanThatIsTooLongEvictsNothing() {
    assertEvictsNothing(() -> IntStream.range(0, 3).forEach(run -> scan(false)));
  }

  @Test
  void ofFiveRepeatedScansOfASixthOfTheCacheOneIsCached() {
    fillCache();
    Blocks[] last = new Blocks[5];
    for (int run = 0; run < 3 * last.length; run++) {
      KeyRange range = KeyRange.from(key(run % 5 * 2_000));
      last[run % 5] = reads.blocks(() -> assertThat(store.scanAt(range, 1_500, ts)).hasSize(1_500));
    }
    long most = Arrays.stream(last).mapToLong(Blocks::found).max().orElseThrow();
    assertThat(last)
        .filteredOn(scan -> scan.found() > most / 2)
        .singleElement()
        .satisfies(cached -> assertThat(cached.missed()).isLessThan(10));
  }

  private void fillCache() {
    IntStream.range(KEYS / 2, KEYS).forEach(i -> store.getAt(key(i), ts));
  }

  /* Reads a ninth of the cache. */
  private void report(int first, int pageSize, boolean reverse) {
    KeyRange rest = KeyRange.of(key(first), key(first + 1_000));
    for (int seen = 0; seen < 1_000; seen += pageSize) {
      List<KeyValue> page =
          reverse ? store.reverseScanAt(rest, pageSize, ts) : store.scanAt(rest, pageSize, ts);
      rest = Ranges.after(rest, page.get(pageSize - 1).key(), reverse);
    }
  }

  private void assertEvictsNothing(Runnable scan) {
    assertThat(reads.missedBlocks(this::use)).isGreaterThanOrEqualTo(USED_KEYS);
    scan.run();
    assertThat(reads.missedBlocks(this::use)).isZero();
  }

  private void use() {
    for (int i = 0; i < USED_KEYS; i++) {
      assertThat(store.getAt(key(i * (KEYS / USED_KEYS)), ts)).isNotNull();
    }
  }

  private void scan(boolean reverse) {
    try (MvccCursor cursor = store.openCursor(ALL, ts, reverse)) {
      for (int i = 0; i < KEYS; i++) {
        assertThat(cursor.next()).isTrue();
        assertThat(ByteBuffer.wrap(cursor.key()).getInt()).isEqualTo(reverse ? KEYS - 1 - i : i);
      }
      assertThat(cursor.next()).isFalse();
    }
  }

  private static byte[] key(int i) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(i).array();
  }
}
