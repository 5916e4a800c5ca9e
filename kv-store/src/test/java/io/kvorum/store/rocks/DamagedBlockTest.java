// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static io.kvorum.api.MvccStore.LATEST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Cancellation;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.rocks.db.BlockCache;
import io.kvorum.store.rocks.db.DatabaseOptions;
import io.kvorum.store.rocks.db.LookupCosts.Mode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * D6 with a data block whose bytes have changed on disk: each way to read the store stops it. None
 * may take the keys of that block for absent.
 *
 * <p>Merged table files hold one space of keys each (see {@link io.kvorum.store.codec}), and a
 * table file begins with its first data block. So a space is damaged where its lowest keys are.
 */
@Timeout(60)
class DamagedBlockTest {

  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);
  private static final int KEYS = 200;
  private static final long WRITTEN = 100;
  private static final long REPLACED = 200;
  private static final long DELETED = 220;
  private static final KeyRange ALL = KeyRange.all();
  private static final LogPosition NEXT = new LogPosition(1, 2);

  @TempDir static Path original;

  @TempDir Path dir;

  /** The table file of each space. */
  private static final Map<Character, String> FILES = new HashMap<>();

  @BeforeAll
  static void fill() throws RocksDBException {
    Random random = new Random(1); // bytes that cannot be compressed
    try (RocksMvccStore store = RocksMvccStore.open(original, OPTIONS)) {
      List<Mutation> mutations = new ArrayList<>();
      for (int i = 0; i < KEYS; i++) {
        mutations.add(Mutation.put(key(i), bytes(random)));
      }
      store.applyMutations(mutations, List.of(), 0, WRITTEN);
      for (int i = 0; i < KEYS; i += 2) {
        store.putAt(key(i), bytes(random), REPLACED, 0);
      }
      store.putAt(key(0), bytes(random), WRITTEN - 1, 0); // late: a record of its own
      store.putAt(key(1), bytes(random), REPLACED, REPLACED + 1);
      for (long ts = DELETED; ts < DELETED + 2; ts++) { // two blocks of garbage
        mutations.clear();
        for (int i = 0; i < 60; i++) {
          mutations.add(Mutation.delete(bytes(random)));
        }
        store.applyMutations(mutations, List.of(), ts, ts);
      }
      try (RaftBatch batch = store.openRaftBatch()) {
        for (int i = 0; i < KEYS; i++) {
          batch.putRecord(key(i), bytes(random));
        }
        batch.commit(new LogPosition(1, 1));
      }
      store.rewriteFiles(true);
    }
    try (Options options = DatabaseOptions.readOnly();
        RocksDB db = RocksDB.openReadOnly(options, original.resolve("gen-000001").toString())) {
      for (LiveFileMetaData file : db.getLiveFilesMetaData()) {
        FILES.put((char) file.smallestKey()[0], file.fileName().substring(1));
      }
    }
    assertThat(FILES).containsOnlyKeys('n', 'u', 'h', 'g', 's', 'm');
  }

  /** A way to read, and the space whose first block it needs. */
  record Way(String name, char space, Consumer<RocksMvccStore> read) {

    @Override
    public String toString() {
      return name;
    }
  }

  static Stream<Way> ways() {
    return Stream.of(
        new Way("a value", 'n', store -> store.getAt(key(1), LATEST)),
        new Way("whether a key exists", 'n', store -> store.existsAt(key(1), LATEST)),
        new Way("a large value", 'n', store -> store.largeAt(key(1), LATEST)),
        new Way("a commit timestamp", 'n', store -> store.latestCommitTs(key(1))),
        new Way("a replaced value", 'u', store -> store.getAt(key(0), WRITTEN)),
        new Way("a value written late", 'h', store -> store.getAt(key(0), WRITTEN - 1)),
        new Way("a range", 'n', store -> store.scanAt(ALL, KEYS, LATEST)),
        new Way("a range backwards", 'n', store -> store.reverseScanAt(ALL, KEYS, LATEST)),
        new Way("a range of replaced values", 'u', store -> store.scanAt(ALL, KEYS, WRITTEN)),
        new Way("a cursor", 'n', store -> walk(store, false)),
        new Way("a cursor backwards", 'n', store -> walk(store, true)),
        new Way("conflicts of one key", 'n', store -> write(store, 1)),
        new Way("conflicts of several keys", 'n', store -> write(store, KEYS - 1, 1, 2, KEYS - 2)),
        new Way(
            "conflicts of a transaction", 'n', store -> inBatch(store, DamagedBlockTest::check)),
        new Way("keys read ahead", 'n', store -> inBatch(store, b -> b.prefetch(keys(9, 8, 1, 7)))),
        new Way(
            "changes of a range",
            'n',
            store -> inBatch(store, b -> b.firstKeyChanged(ALL, REPLACED, REPLACED, KEYS))),
        new Way("a new expiry", 'n', store -> store.expireAt(key(1), 900, 300)),
        new Way("a prefix delete", 'n', store -> store.deletePrefixAt(key("k"), null, 300)),
        new Way("a collection's list", 'g', store -> store.compact(300, Cancellation.NEVER)),
        new Way("a collection's keys", 'n', store -> store.compact(300, Cancellation.NEVER)),
        new Way("a collection's late writes", 'h', store -> store.compact(300, Cancellation.NEVER)),
        new Way("a collection's replaced", 'u', store -> store.compact(300, Cancellation.NEVER)),
        new Way("when garbage is due", 'g', store -> store.nextGarbageTs(DELETED)),
        new Way("a state record", 's', store -> store.getRecord(key(1))),
        new Way(
            "a state record in a batch", 's', store -> inBatch(store, b -> b.getRecord(key(1)))),
        new Way("state records", 's', store -> store.scanRecords(ALL, KEYS)),
        new Way("a cursor of state records", 's', DamagedBlockTest::walkRecords),
        new Way("a snapshot stream's keys", 'n', DamagedBlockTest::stream),
        new Way("a snapshot stream's replaced values", 'u', DamagedBlockTest::stream),
        new Way("a snapshot stream's late writes", 'h', DamagedBlockTest::stream),
        new Way("a snapshot stream's state", 's', DamagedBlockTest::stream),
        new Way("a merge of table files", 'n', DamagedBlockTest::merge));
  }

  @ParameterizedTest
  @MethodSource("ways")
  void everyWayToReadItStopsTheStore(Way way) throws IOException {
    copyOriginal();
    damage(way.space());
    List<StoreFailedException> told = new ArrayList<>();
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      store.onFailure(told::add);
      assertThatThrownBy(() -> way.read().accept(store)).isInstanceOf(StoreFailedException.class);
      assertThat(told).singleElement().isInstanceOf(StoreCorruptException.class);
      assertThatThrownBy(store::lastCommitTs)
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContaining("has stopped");
    }
  }

  /** The block may belong to a key that no call will ask for. */
  @ParameterizedTest
  @EnumSource(Mode.class)
  void aPrefetchLeavesTheReportToTheLookup(Mode mode) throws IOException {
    copyOriginal();
    damage('n');
    List<byte[]> keys = keys(KEYS - 1, KEYS / 2, 1, 2);
    try (BlockCache cache = BlockCache.of(OPTIONS);
        RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS, cache)) {
      store.live().coldKeys().costs().setMode(mode);
      store.prefetching().begin(keys);
      await().until(() -> cache.prefetcher().heldBytes() == 0);
      assertThat(store.getAt(keys.get(0), LATEST)).isNotNull();

      assertThatThrownBy(() -> store.entriesAt(keys, LATEST))
          .isInstanceOf(StoreCorruptException.class);
      store.prefetching().begin(keys);
      assertThatThrownBy(store::lastCommitTs).hasMessageContaining("has stopped");
    }
  }

  /** A checkpoint links the table files; what it reads of them is the position. */
  @Test
  void aCheckpointWhosePositionCannotBeReadStopsTheStore() throws IOException {
    copyOriginal();
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      damage('m');
      Path copy = dir.resolve("copy");
      assertThatThrownBy(() -> store.checkpoint(copy)).isInstanceOf(StoreCorruptException.class);
      assertThatThrownBy(store::lastCommitTs).hasMessageContaining("has stopped");
    }
  }

  @Test
  void aStoreWhosePositionCannotBeReadIsNotOpened() throws IOException {
    copyOriginal();
    damage('m');
    assertThatThrownBy(() -> RocksMvccStore.open(dir, OPTIONS))
        .isInstanceOf(StoreCorruptException.class);
  }

  /** A walk that ended at a damaged block has not come to its end, however often it is asked. */
  private static void walk(RocksMvccStore store, boolean reverse) {
    try (MvccCursor cursor = store.openCursor(ALL, LATEST, reverse)) {
      assertThatThrownBy(() -> readAll(cursor::next)).isInstanceOf(StoreCorruptException.class);
      boolean more = cursor.next();
      throw new AssertionError("the cursor says " + more);
    }
  }

  private static void walkRecords(RocksMvccStore store) {
    try (RecordCursor cursor = store.openRecords(ALL)) {
      assertThatThrownBy(() -> readAll(cursor::next)).isInstanceOf(StoreCorruptException.class);
      boolean more = cursor.next();
      throw new AssertionError("the cursor says " + more);
    }
  }

  private interface Step {
    boolean next();
  }

  private static void readAll(Step step) {
    while (step.next()) {
      // only whether it ends
    }
  }

  /** By a transaction that began before the keys were written last. */
  private static void write(RocksMvccStore store, int... keys) {
    List<Mutation> mutations = keys(keys).stream().map(Mutation::delete).toList();
    store.applyMutations(mutations, List.of(), WRITTEN, 300);
  }

  private static void check(RaftBatch batch) {
    List<Mutation> mutations = List.of(Mutation.delete(key("new")));
    assertThat(batch.firstConflict(mutations, keys(KEYS - 1, 3, 5), WRITTEN, 300)).isNull();
  }

  private static void inBatch(RocksMvccStore store, Consumer<RaftBatch> read) {
    try (RaftBatch batch = store.openRaftBatch()) {
      read.accept(batch);
      batch.commit(NEXT);
    }
  }

  private static void stream(RocksMvccStore store) {
    try (MvccSnapshot snapshot = store.snapshot()) {
      snapshot.writeTo(OutputStream.nullOutputStream());
    }
  }

  private static void merge(RocksMvccStore store) {
    store.putAt(key("k10001+"), key("v"), 300, 0);
    store.rewriteFiles(true);
  }

  private void copyOriginal() throws IOException {
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.filter(file -> !file.equals(original)).toList()) {
        Files.copy(file, dir.resolve(original.relativize(file).toString()));
      }
    }
  }

  /**
   * Changes some bytes of the first data block of a space; of the second one for garbage, since an
   * open reads the first.
   */
  private void damage(char space) throws IOException {
    int offset = space == 'g' ? 8_000 : 16;
    Path file = dir.resolve("gen-000001").resolve(FILES.get(space));
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer bytes = ByteBuffer.allocate(8);
      channel.read(bytes, offset);
      bytes.flip();
      channel.write(ByteBuffer.allocate(8).putLong(~bytes.getLong()).flip(), offset);
    }
  }

  private static byte[] bytes(Random random) {
    byte[] value = new byte[100];
    random.nextBytes(value);
    value[0] = 'x'; // behind the other keys
    return value;
  }

  private static List<byte[]> keys(int... numbers) {
    List<byte[]> keys = new ArrayList<>();
    for (int number : numbers) {
      keys.add(key(number));
    }
    return keys;
  }

  private static byte[] key(int i) {
    return key("k" + (10_000 + i));
  }

  private static byte[] key(String text) {
    return text.getBytes(UTF_8);
  }
}
