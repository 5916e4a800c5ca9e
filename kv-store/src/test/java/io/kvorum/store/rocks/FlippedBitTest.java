// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Mutation;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.check.StoreCheck;
import io.kvorum.store.rocks.db.DatabaseOptions;
import io.kvorum.store.rocks.db.TableFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** A flipped bit is found wherever it is: in data, filter, index, properties or footer. */
@Tag("slow")
final class FlippedBitTest {

  /** Enough for several partitions of the filter. */
  private static final int KEYS = 8_000;

  /** The properties, the index of the meta blocks, and the footer. */
  private static final int TAIL_BYTES = 1_500;

  private static final int FOOTER_BYTES = 53;
  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);

  enum Writer {
    THIS_RELEASE,
    /** Up to 0.3 no checksum of the whole file was recorded. */
    EARLIER_RELEASE
  }

  @TempDir Path dir;

  @ParameterizedTest
  @EnumSource
  void theScrubberFindsItAndTheStoreGoesOn(Writer writer) throws Exception {
    TableFile table = written(writer);
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      List<Long> missed = new ArrayList<>();
      LongConsumer check =
          bit -> {
            if (store.files().damage(table.path()).isEmpty()) {
              missed.add(bit);
            }
          };
      long bits = 8 * table.size();
      flip(table, 0, bits - 8 * TAIL_BYTES, 2_001 / EFFORT, check);
      flip(table, bits - 8 * TAIL_BYTES, bits, EFFORT > 1 ? 1 : 31, check);
      flip(table, bits - 8 * FOOTER_BYTES, bits, 1, check);
      assertThat(missed).as("bits of %d", bits).isEmpty();
      assertThat(store.files().damage(table.path())).isEmpty();
      assertThat(store.get(key(1))).isNotNull();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aCheckFindsIt(Writer writer) throws Exception {
    TableFile table = written(writer);
    LongConsumer check =
        bit ->
            assertThatThrownBy(() -> StoreCheck.check(dir), "bit %d", bit)
                .isInstanceOf(StoreCorruptException.class)
                .hasMessageContaining(table.path().getFileName().toString());
    long bits = 8 * table.size();
    flip(table, 0, bits, bits / 40 + 1, check);
    flip(table, bits - 8 * FOOTER_BYTES, bits, EFFORT > 1 ? 1 : 15, check);
    assertThat(StoreCheck.check(dir).isSound()).isTrue();
  }

  @Test
  void checksumsOfWholeFilesOutliveAnEarlierReleaseAndTravelInACheckpoint() throws Exception {
    TableFile table = written(Writer.THIS_RELEASE);
    try (Options plain = new Options()) {
      RocksDB.open(plain, dir.resolve("gen-000001").toString()).close(); // writes a new manifest
    }
    Path copy = dir.resolve("copy");
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      store.checkpoint(copy);
    }
    assertThat(largest(copy).crc32c()).isEqualTo(table.crc32c());
  }

  @Test
  void aCompactionGivesAFileOfAnEarlierReleaseItsChecksum() throws Exception {
    var _ = written(Writer.EARLIER_RELEASE);
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      store.put(key(1), key(1));
      store.rewriteFiles(true);
    }
    assertThat(largest(dir.resolve("gen-000001")).crc32c()).isPresent();
  }

  private TableFile written(Writer writer) throws RocksDBException {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      List<Mutation> all =
          IntStream.range(0, KEYS).mapToObj(i -> Mutation.put(key(i), new byte[1])).toList();
      store.applyMutations(all, List.of(), 1, 1);
    }
    // The next open moves the log into a table file.
    Path generation = dir.resolve("gen-000001");
    try (DatabaseOptions ours = DatabaseOptions.of(StoreOptions.defaults(), null);
        DBOptions earlier = new DBOptions();
        Options options =
            new Options(writer == Writer.THIS_RELEASE ? ours.database() : earlier, ours.family());
        RocksDB db = RocksDB.open(options, generation.toString());
        FlushOptions flush = new FlushOptions()) {
      db.flush(flush);
    }
    TableFile table = largest(generation);
    assertThat(table.crc32c().isPresent()).isEqualTo(writer == Writer.THIS_RELEASE);
    return table;
  }

  private static TableFile largest(Path database) throws RocksDBException {
    try (Options options = DatabaseOptions.readOnly();
        RocksDB db = RocksDB.openReadOnly(options, database.toString())) {
      return db.getLiveFilesMetaData().stream()
          .map(table -> TableFile.of(database, table))
          .max(Comparator.comparingLong(TableFile::size))
          .orElseThrow();
    }
  }

  /** Flips one bit after the other, runs the check, and flips the bit back. */
  private static void flip(TableFile table, long from, long to, long step, LongConsumer check)
      throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(table.path().toFile(), "rw")) {
      for (long bit = from; bit < to; bit += step) {
        file.seek(bit / 8);
        int sound = file.read();
        file.seek(bit / 8);
        file.write(sound ^ (1 << (bit % 8)));
        check.accept(bit);
        file.seek(bit / 8);
        file.write(sound);
      }
    }
  }

  private static byte[] key(int i) {
    return ("key" + i).getBytes(UTF_8);
  }
}
