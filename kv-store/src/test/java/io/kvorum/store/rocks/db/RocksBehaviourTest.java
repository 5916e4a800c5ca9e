// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;

/** What kv-store/README.md says of RocksDB, tried on a database with the store's options. */
@Timeout(120)
final class RocksBehaviourTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int VALUE_BYTES = 10_000;

  /** A memtable has 2 MiB. */
  private static final StoreOptions SMALL =
      StoreOptions.defaults().withMaxValueBytes(VALUE_BYTES).withMemoryBudget(12 << 20);

  private static final int TWO_MEMTABLES = 420;

  @TempDir Path dir;
  private final Random random = new Random(1);

  @Test
  void anOptionOfAnUnknownNameIsRefused() {
    RocksLibrary.load();
    Properties unknown = new Properties();
    unknown.setProperty("track_and_verify_logs", "true");
    assertThat(DBOptions.getDBOptionsFromProps(unknown)).isNull();
    assertThat(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(unknown)).isNull();
  }

  @Test
  void thePersistedTierShowsOnlyWhatAFlushHasWritten() throws RocksDBException {
    try (Database db = open(SyncMode.NOWAL)) {
      put(db, 0, 1);
      byte[] first = db.get(key(0));
      assertThat(db.getFlushed(key(0))).isNull();
      db.flush();
      assertThat(db.getFlushed(key(0))).isEqualTo(first);
      put(db, 0, 1);
      assertThat(db.getFlushed(key(0))).isEqualTo(first).isNotEqualTo(db.get(key(0)));
    }
  }

  @Test
  void aBatchThatIsLongerThanAMemtableIsFlushedAsAWhole() throws RocksDBException {
    try (Database db = open(SyncMode.NOWAL)) {
      put(db, 0, TWO_MEMTABLES);
      put(db, TWO_MEMTABLES, TWO_MEMTABLES + 1); // finds the memtable full
      await().atMost(PATIENCE).until(() -> db.getFlushed(key(0)) != null);
      assertThat(db.getFlushed(key(TWO_MEMTABLES - 1))).isNotNull();
      assertThat(db.getFlushed(key(TWO_MEMTABLES))).isNull();
    }
  }

  @Test
  void aSnapshotKeepsKeysThatAreDeletedAndCompacted() throws RocksDBException {
    try (Database db = open(SyncMode.NOSYNC)) {
      put(db, 0, 2);
      Snapshot snapshot = db.takeSnapshot();
      try (WriteBatch batch = new WriteBatch()) {
        batch.delete(key(0));
        batch.deleteRange(key(1), key(2));
        db.writeRaft(batch);
      }
      db.flush();
      db.mergeFiles();
      for (int i = 0; i < 2; i++) {
        assertThat(db.get(key(i))).isNull();
        assertThat(db.get(snapshot, key(i))).hasSize(VALUE_BYTES);
      }
      db.release(snapshot);
    }
  }

  /** The links of a checkpoint show the database's own files, also those that it has deleted. */
  @Test
  @DisabledIfEnvironmentVariable(
      named = "KVORUM_WINE",
      matches = "true",
      disabledReason = "links: under Wine they are copies")
  void aTableFileNeverChanges() throws Exception {
    Map<Path, byte[]> linked = new HashMap<>();
    try (Database db = open(SyncMode.NOSYNC)) {
      put(db, 0, 10);
      db.copyTo(dir.resolve("copy"));
      for (TableFile table : db.tableFiles()) {
        Path link = dir.resolve("copy").resolve(table.path().getFileName());
        assertThat(Files.isSameFile(link, table.path())).isTrue();
        linked.put(link, Files.readAllBytes(link));
      }
      db.mergeFiles(); // moves it to another level
      put(db, 0, 10);
      db.mergeFiles();
    }
    assertThat(linked).isNotEmpty();
    linked.forEach((link, bytes) -> assertThat(link).hasBinaryContent(bytes));
  }

  @Test
  void aMultiGetTakesADamagedKeyForAbsent() throws Exception {
    try (Database db = open(SyncMode.NOSYNC)) {
      put(db, 0, 10);
      db.flush();
      damage(db.tableFiles().get(0));
    }
    try (Options options = DatabaseOptions.readOnly();
        RocksDB db = RocksDB.openReadOnly(options, dir.resolve("db").toString())) {
      assertThat(db.multiGetAsList(List.of(key(0)))).singleElement().isNull();
      assertThatThrownBy(() -> db.get(key(0))).hasMessageContaining("checksum mismatch");
    }
  }

  @Test
  void aCompactionThatFailsInTheBackgroundIsCountedAndStopsTheStore() throws Exception {
    try (Database db = open(SyncMode.NOSYNC)) {
      put(db, 0, 10);
      db.flush();
      damage(db.tableFiles().get(0));
      for (int i = 0; i < 3; i++) { // four files begin a compaction
        put(db, 0, 10);
        try {
          db.flush();
        } catch (StoreFailedException e) {
          break; // the compaction was faster than the end of this flush
        }
      }
      await().atMost(PATIENCE).until(() -> db.property("rocksdb.background-errors") > 0);
      assertThatThrownBy(db::syncWal).isInstanceOf(StoreFailedException.class);
    }
  }

  @Test
  void aReadWorksWhileTheCacheIsFullOfPinnedBlocks() throws RocksDBException {
    int keys = 1_500; // each has a block, and together they are more than the cache holds
    List<RecordIterator> pinning = new ArrayList<>();
    try (Database db = open(SyncMode.NOWAL)) {
      put(db, 0, keys);
      db.flush();
      try {
        for (int i = 0; i < keys; i++) {
          pinning.add(db.records(key(i), key(i + 1)));
          assertThat(pinning.get(i).first()).isTrue();
        }
        assertThat(db.property("rocksdb.block-cache-pinned-usage"))
            .isGreaterThan(db.property("rocksdb.block-cache-capacity"));
      } finally {
        pinning.forEach(RecordIterator::close);
      }
    }
  }

  @Test
  void aDatabaseThatIsOpenedReadOnlyIsNotWrittenTo() throws Exception {
    try (Database db = open(SyncMode.NOSYNC)) {
      put(db, 0, 1);
    }
    Files.delete(dir.resolve("db/LOG"));
    List<Path> before = DurableFiles.list(dir.resolve("db"));
    assertThat(Database.getFrom(dir.resolve("db"), key(0))).isNotNull();
    assertThat(DurableFiles.list(dir.resolve("db"))).isEqualTo(before);
  }

  private Database open(SyncMode mode) throws RocksDBException {
    Path database = dir.resolve("db");
    return Database.open(database, SMALL, null, Durability.of(mode), new FailStop(database), true);
  }

  /** One batch, with values that cannot be compressed. */
  private void put(Database db, int from, int to) throws RocksDBException {
    try (WriteBatch batch = new WriteBatch()) {
      for (int i = from; i < to; i++) {
        byte[] value = new byte[VALUE_BYTES];
        random.nextBytes(value);
        batch.put(key(i), value);
      }
      db.writeRaft(batch);
    }
  }

  /** In its first block of data. */
  private static void damage(TableFile table) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(table.path().toFile(), "rw")) {
      file.seek(100);
      file.writeLong(0);
    }
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(5).put((byte) 's').putInt(number).array();
  }
}
