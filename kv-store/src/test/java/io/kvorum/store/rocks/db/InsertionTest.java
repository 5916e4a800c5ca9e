// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * A memtable looks for the place of a record from where the last one with its first bytes went.
 * Earlier versions of RocksDB took the places of deleted ranges for those of keys there, and lost
 * records.
 */
final class InsertionTest {

  private static final int KEYS = 3_000;

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void keysAndDeletedRangesStayApart(long seed) throws RocksDBException {
    SplittableRandom random = new SplittableRandom(seed);
    NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
    try (Database db =
        Database.open(
            dir,
            StoreOptions.defaults(),
            null,
            Durability.of(SyncMode.NOSYNC),
            new FailStop(dir),
            true)) {
      // Fewer deleted ranges than would have the memtable flushed.
      for (int step = 0; step < 1_600; step++) {
        BatchRecords records = new BatchRecords();
        if (random.nextInt(4) == 0) {
          int from = random.nextInt(KEYS);
          byte[] to = key(from + random.nextInt(50));
          records.deleteRange(key(from), to);
          model.subMap(key(from), to).clear();
        }
        for (int at = random.nextInt(KEYS); at < KEYS; at += 1 + random.nextInt(300)) {
          byte[] value = key(step);
          records.put(key(at), value);
          model.put(key(at), value);
        }
        try (WriteBatch batch = records.toWriteBatch()) {
          db.writeRaft(batch);
        }
      }
      assertThat(db.property("rocksdb.num-entries-active-mem-table")).isGreaterThan(KEYS);
      for (int i = 0; i < KEYS; i++) {
        assertThat(db.get(key(i))).isEqualTo(model.get(key(i)));
      }
      int found = 0;
      try (RecordIterator all = db.records(key(0), key(KEYS))) {
        for (boolean more = all.first(); more; more = all.next()) {
          assertThat(all.value()).isEqualTo(model.get(all.key()));
          found++;
        }
      }
      assertThat(found).isEqualTo(model.size());
    }
  }

  /* The keys begin in three ways, and a range may reach from one into the next. */
  private static byte[] key(int number) {
    return ByteBuffer.allocate(5).put((byte) 's').putInt(number << 14).array();
  }
}
