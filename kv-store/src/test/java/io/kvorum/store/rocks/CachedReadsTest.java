// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.CachedReader.Miss;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A read that {@link NewestCache} answers finds what the database would say. */
@Timeout(120)
@Tag("slow")
class CachedReadsTest {

  private static final int KEYS = 500;
  private static final int WRITES = 300;

  @TempDir Path dir;
  private RocksMvccStore store;

  @BeforeEach
  void open() {
    store = RocksMvccStore.open(dir, StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void closedStoresHoldNoCache(@TempDir Path others) {
    int stores = 16;
    long before = heapInUse();
    List<RocksMvccStore> closed = new ArrayList<>();

    for (int i = 0; i < stores; i++) {
      try (RocksMvccStore other =
          RocksMvccStore.open(others.resolve("s" + i), StoreOptions.defaults())) {
        other.applyMutations(
            List.of(Mutation.put(new byte[] {1}, new byte[] {2})), List.of(), 0, 1);
        closed.add(other);
      }
    }
    // A collector may leave some garbage where it is, so the bound is wide.
    assertThat(heapInUse() - before).isLessThan(stores * (32L << 20) / 4);
    assertThat(closed).hasSize(stores); // they were reachable until here
  }

  private static long heapInUse() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  @Test
  void aThreadThatMustNotWaitGetsShortValuesFromMemoryAndWaitsForNoLease() {
    store.applyMutations(
        List.of(Mutation.put(bytes(1), bytes(10)), Mutation.put(bytes(2), new byte[10_000])),
        List.of(),
        0,
        1);
    store.applyMutations(List.of(Mutation.put(bytes(1), bytes(11))), List.of(), 1, 2);
    StoreReader cached = store.cached();

    assertThat(cached.getAt(bytes(1), 2)).isEqualTo(bytes(11));
    assertThat(cached.getAt(bytes(3), 2)).isNull();
    assertThat(cached.getRecord(bytes(3))).isNull();
    assertThat(cached.lastCommitTs()).isEqualTo(2);
    assertThatThrownBy(() -> cached.getAt(bytes(2), 2)).isInstanceOf(Miss.class);
    assertThatThrownBy(() -> cached.scanAt(KeyRange.all(), 1, 2)).isInstanceOf(Miss.class);
    store
        .live()
        .users()
        .exclusively(() ->
            assertThatThrownBy(CompletableFuture.supplyAsync(() -> cached.getAt(bytes(1), 2))::join)
                .hasCauseInstanceOf(Miss.class));
  }

  /* The older file is cached, and the newer one is not: RocksDB must not answer from the older. */
  @Test
  void aReadThatNeedsAFileMissesUntilItsBlockIsCached() {
    store.applyMutations(puts(1), List.of(), 0, 1);
    close();
    open();
    assertThatThrownBy(() -> store.cached().getAt(bytes(KEYS), 1)).isInstanceOf(Miss.class);
    assertThat(store.getAt(bytes(KEYS), 1)).isEqualTo(filler(KEYS, 1));
    assertThat(store.cached().getAt(bytes(KEYS), 1)).isEqualTo(filler(KEYS, 1));

    store.applyMutations(puts(2), List.of(), 1, 2);
    close();
    open();
    int misses = 0;
    for (int key = 0; key < 2 * KEYS; key++) {
      for (int ts = 1; ts <= 2; ts++) {
        try {
          assertThat(store.cached().getAt(bytes(key), ts)).isEqualTo(filler(key, ts));
        } catch (Miss miss) {
          misses++;
          assertThat(store.getAt(bytes(key), ts)).isEqualTo(filler(key, ts));
        }
      }
    }
    assertThat(misses).isBetween(2, 3 * KEYS);
  }

  private static List<Mutation> puts(int ts) {
    return IntStream.range(0, 2 * KEYS)
        .<Mutation>mapToObj(key -> Mutation.put(bytes(key), filler(key, ts)))
        .toList();
  }

  private static byte[] filler(int key, int ts) {
    byte[] value = new byte[100];
    new Random(2L * key + ts).nextBytes(value);
    return value;
  }

  @Test
  void aTransactionsReadsStayCachedUntilTheyAreOverwritten() {
    store.applyMutations(
        List.of(
            Mutation.put(new byte[] {0}, new byte[100_000]),
            Mutation.put(bytes(1), bytes(10)),
            Mutation.put(bytes(3), new byte[100_000])),
        List.of(),
        0,
        1); // the long values keep the key out of the blocks that an open reads
    close();
    open();
    store.putAt(bytes(0), bytes(0), 2, 0);
    List<byte[]> keys = List.of(bytes(1), bytes(2));
    assertThatThrownBy(() -> store.cached().getAt(bytes(1), 2)).isInstanceOf(Miss.class);

    assertThat(store.entriesAt(keys, 2)).hasSize(1);

    assertThat(store.cached().getAt(bytes(1), 2)).isEqualTo(bytes(10));
    assertThat(store.getAt(bytes(2), 2)).isNull();
    store.applyMutations(List.of(Mutation.put(bytes(2), bytes(20))), keys, 2, 3);
    assertThat(store.entriesAt(keys, 2)).hasSize(1);
    assertThat(store.entriesAt(keys, 3)).hasSize(2);
  }

  @Test
  void aReadAtTheLastCommitSeesNoHalfOfAWrite() {
    readBesideWrites(write -> write, store::lastCommitTs);
  }

  @Test
  void aReadAboveTheLastCommitSeesNoHalfOfAWrite() {
    readBesideWrites(write -> write, () -> MvccStore.LATEST);
  }

  @Test
  void aWriteThatReplacesVersionsAtTheirTimestampIsNotSeenInHalves() {
    readBesideWrites(write -> 1, () -> 1);
  }

  /* A write that deletes records shows its watermark before it has ended. */
  @Test
  void aReadBelowTheShownWatermarkIsRefusedDuringAWriteToo() {
    CompletableFuture<Void> writer = raiseWatermarks(1);
    do {
      long shown = store.minRetainedTs();
      if (shown > 1) {
        assertThatThrownBy(() -> store.getAt(bytes(0), shown - 1))
            .isInstanceOf(ReadTimestampCompactedException.class);
      }
    } while (!writer.isDone());
    writer.join();
    assertThat(store.minRetainedTs()).isEqualTo(WRITES - 1);
  }

  /* As in a replica that has missed more than the retention. */
  @Test
  void theLastCommitIsReadableDuringAWriteWhoseWatermarkPassesIt() {
    CompletableFuture<Void> writer = raiseWatermarks(0);
    do {
      long last = store.lastCommitTs();
      try {
        assertThat(store.getAt(bytes(0), last)).isNull();
      } catch (ReadTimestampCompactedException e) {
        assertThat(store.lastCommitTs()).isGreaterThan(last);
      }
    } while (!writer.isDone());
    writer.join();
  }

  private CompletableFuture<Void> raiseWatermarks(int belowCommit) {
    return CompletableFuture.runAsync(
        () -> IntStream.rangeClosed(2, WRITES).forEach(ts -> raiseWatermark(ts, ts - belowCommit)));
  }

  private void raiseWatermark(int ts, int watermark) {
    commit(batch -> {
      batch.deleteRecords(KeyRange.all());
      IntStream.range(0, KEYS).forEach(key -> batch.putRecord(bytes(key), bytes(ts)));
      batch.advanceTo(ts);
      batch.setMinRetainedTs(watermark);
    });
  }

  /* Each write gives all keys its number. So no read may find a lower one than the read before. */
  private void readBesideWrites(IntToLongFunction commitTs, LongSupplier readTs) {
    write(1, commitTs);
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(
            () -> IntStream.rangeClosed(2, WRITES).forEach(number -> write(number, commitTs)));
    Random random = new Random(1);
    int seen = 1;
    while (!writer.isDone()) {
      byte[] key = bytes(random.nextInt(KEYS));
      long ts = readTs.getAsLong();
      byte[] value =
          random.nextBoolean()
              ? store.getAt(key, ts)
              : store.entriesAt(List.of(key), ts).get(0).entry().value();
      int number = ByteBuffer.wrap(Objects.requireNonNull(value)).getInt();
      assertThat(number).isGreaterThanOrEqualTo(seen);
      seen = number;
    }
    writer.join();
    assertThat(store.getAt(bytes(0), readTs.getAsLong())).isEqualTo(bytes(WRITES));
  }

  private void write(int number, IntToLongFunction commitTs) {
    List<Mutation> all =
        IntStream.range(0, KEYS).mapToObj(key -> Mutation.put(bytes(key), bytes(number))).toList();
    long ts = commitTs.applyAsLong(number);
    store.applyMutationsRaft(new LogPosition(1, number), all, List.of(), ts, ts);
  }

  @Test
  void aBatchFindsStateRecordsAsTheLastCommittedOneLeftThem() {
    commit(batch -> batch.putRecord(bytes(1), bytes(10)));
    try (RaftBatch discarded = store.openRaftBatch()) {
      discarded.putRecord(bytes(1), bytes(11));
    }
    assertThat(record(1)).isEqualTo(bytes(10));

    commit(batch -> {
      batch.deleteRecords(KeyRange.all());
      batch.putRecord(bytes(2), bytes(20));
    });
    assertThat(record(1)).isNull();
    assertThat(record(2)).isEqualTo(bytes(20));

    byte[] tooLongToBeHeld = new byte[NewestCache.MAX_ENTRY];
    commit(batch -> batch.putRecord(bytes(2), tooLongToBeHeld));
    assertThat(record(2)).isEqualTo(tooLongToBeHeld);

    commit(batch -> batch.putRecord(bytes(2), bytes(21)));
    commit(batch -> batch.deleteRecord(bytes(2)));
    assertThat(record(2)).isNull();
  }

  private void commit(Consumer<RaftBatch> writes) {
    try (RaftBatch batch = store.openRaftBatch()) {
      writes.accept(batch);
      batch.commit(new LogPosition(1, store.appliedPosition().index() + 1));
    }
  }

  private byte @Nullable [] record(int key) {
    try (RaftBatch batch = store.openRaftBatch()) {
      return batch.getRecord(bytes(key));
    }
  }

  private static byte[] bytes(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }
}
