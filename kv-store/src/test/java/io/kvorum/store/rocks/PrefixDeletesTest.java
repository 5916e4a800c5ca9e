// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static io.kvorum.api.MvccStore.LATEST;
import static io.kvorum.store.rocks.StepwiseStores.standing;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.Streams;
import io.kvorum.store.check.StoreCheck;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** No answer depends on how many tombstones of a prefix delete are written. */
@Timeout(120)
class PrefixDeletesTest {
  private static final int KEYS = 300;
  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);

  @TempDir Path dir;

  /** Against the store that deletes at once. With an odd seed some writes go back in time. */
  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void everyAnswerIsThatOfTheInMemoryStore(long seed) {
    Path folder = dir.resolve("store");
    int mostStanding = play(folder, seed);
    assertThat(mostStanding).isGreaterThan(1);
    assertThat(StoreCheck.check(folder).problems()).isEmpty();
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 2L * EFFORT);
  }

  private int play(Path folder, long seed) {
    Random random = new Random(seed);
    int mostStanding = 0;
    RocksMvccStore store = StepwiseStores.open(folder, OPTIONS, 5);
    try (CheckpointableStore model = InMemoryMvccStore.create(OPTIONS)) {
      for (int i = 1; i <= 150; i++) {
        String where = "seed " + seed + ", batch " + i;
        long batchSeed = random.nextLong();
        assertThat(batch(store, i, batchSeed, seed % 2 == 1))
            .as(where)
            .isEqualTo(batch(model, i, batchSeed, seed % 2 == 1));
        mostStanding = Math.max(mostStanding, standing(store));
        switch (random.nextInt(40)) {
          case 0, 1, 2 -> {
            store.compact(model.minRetainedTs(), Cancellation.NEVER);
            model.compact(model.minRetainedTs(), Cancellation.NEVER);
          }
          case 3 -> {
            store.close();
            assertThat(StoreCheck.check(folder).problems()).as(where).isEmpty();
            store = StepwiseStores.open(folder, OPTIONS, 5);
          }
          case 4 -> {
            Path checkpoint = dir.resolve("checkpoint-" + seed + "-" + i);
            store.checkpoint(checkpoint);
            store.installCheckpoint(checkpoint);
          }
          case 5 -> store.restore(new ByteArrayInputStream(Streams.stream(store)));
          default -> {
            for (int steps = random.nextInt(6); steps > 0; steps--) {
              var _ = StepwiseStores.step(store);
            }
          }
        }
        assertThat(reads(store, batchSeed)).as(where).isEqualTo(reads(model, batchSeed));
        assertThat(Streams.stream(store)).as(where).isEqualTo(Streams.stream(model));
      }
    } finally {
      store.close();
    }
    return mostStanding;
  }

  /** Several entries in one batch, which is given up now and then; returns what they have read. */
  private static List<String> batch(
      CheckpointableStore store, int index, long seed, boolean goesBack) {
    Random random = new Random(seed);
    List<String> seen = new ArrayList<>();
    try (RaftBatch batch = store.openRaftBatch()) {
      for (int entries = 1 + random.nextInt(4); entries > 0; entries--) {
        long last = batch.lastCommitTs();
        long oldest = batch.minRetainedTs();
        long past = oldest + random.nextLong(last - oldest + 1);
        long now = goesBack && past > oldest && random.nextInt(12) == 0 ? past : last + 1;
        switch (random.nextInt(10)) {
          case 0, 1 ->
              batch.deletePrefixAtRaft(
                  prefix(random), random.nextInt(4) == 0 ? prefix(random) : null, now);
          case 2 -> batch.setMinRetainedTs(Math.max(0, last - random.nextInt(12)));
          case 3, 4 -> {
            long ts = random.nextBoolean() ? last : past;
            byte[] key = key(random.nextInt(KEYS));
            KeyRange range = KeyRange.prefix(prefix(random));
            seen.add(Arrays.toString(batch.firstKeyChanged(range, ts, last + 3, KEYS)));
            seen.add(Arrays.toString(batch.getAt(key, ts)) + batch.latestCommitTs(key));
          }
          default -> {
            for (Mutation mutation : mutations(random, now)) {
              if (batch.latestCommitTs(mutation.key()).orElse(0) <= now) {
                batch.applyMutationsRaft(List.of(mutation), List.of(), now, now);
              }
            }
          }
        }
      }
      if (random.nextInt(10) > 0) {
        batch.commit(new LogPosition(1, index));
      }
    }
    return seen;
  }

  private static List<Mutation> mutations(Random random, long now) {
    List<Mutation> mutations = new ArrayList<>();
    int from = random.nextInt(KEYS);
    int keys = random.nextBoolean() ? 1 : random.nextInt(150);
    boolean deletes = random.nextInt(5) == 0;
    for (int key = from; key < Math.min(KEYS, from + keys); key++) {
      long expireAt = random.nextInt(5) == 0 ? now + 1 + random.nextInt(20) : 0;
      mutations.add(
          deletes ? Mutation.delete(key(key)) : Mutation.put(key(key), bytes("v" + now), expireAt));
    }
    return mutations;
  }

  private static List<String> reads(CheckpointableStore store, long seed) {
    Random random = new Random(~seed);
    List<String> seen = new ArrayList<>();
    long oldest = store.minRetainedTs();
    long last = store.lastCommitTs();
    for (long ts : new long[] {LATEST, last, oldest + random.nextLong(last - oldest + 1)}) {
      KeyRange range = KeyRange.from(key(random.nextInt(KEYS)));
      store.scanAt(range, KEYS, ts).forEach(found -> seen.add(text(found)));
      store.reverseScanAt(KeyRange.all(), KEYS, ts).forEach(found -> seen.add(text(found)));
      for (int i = 0; i < 10; i++) {
        byte[] key = key(random.nextInt(KEYS));
        seen.add(Arrays.toString(store.getAt(key, ts)) + store.latestCommitTs(key));
      }
    }
    return seen;
  }

  @Test
  void theThreadFinishesWhatACommitACloseOrACheckpointHasLeft() {
    Path checkpoint = dir.resolve("checkpoint");
    try (RocksMvccStore store = StepwiseStores.open(dir.resolve("store"), OPTIONS, 1)) {
      fill(store, 1);
      store.deletePrefixAtRaft(new LogPosition(1, 2), bytes("k"), null, 2);
      store.checkpoint(checkpoint);
      assertThat(standing(store)).isOne();
      assertThat(store.nextGarbageTs(1)).hasValue(2);
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir.resolve("store"), OPTIONS)) {
      awaitFinished(store, 2);
      store.installCheckpoint(checkpoint);
      awaitFinished(store, 2);
      fill(store, 3);
      store.deletePrefixAtRaft(new LogPosition(1, 4), bytes("k"), null, 4);
      awaitFinished(store, 4);
    }
  }

  private static void awaitFinished(RocksMvccStore store, long ts) {
    while (standing(store) > 0) {
      assertThat(store.scanAt(KeyRange.all(), 1, ts)).isEmpty();
      assertThat(store.getAt(key(KEYS - 1), ts)).isNull();
    }
    assertThat(store.latestCommitTs(key(KEYS - 1))).hasValue(ts);
    assertThat(store.scanAt(KeyRange.all(), KEYS, ts - 1)).hasSize(KEYS);
  }

  @Test
  void aCompactionFinishesTheDeletesThatTheWatermarkHasReached() {
    try (RocksMvccStore store = StepwiseStores.open(dir, OPTIONS, 1)) {
      fill(store, 1);
      store.deletePrefixAtRaft(new LogPosition(1, 2), bytes("k0"), null, 2);
      store.deletePrefixAtRaft(new LogPosition(1, 3), bytes("k1"), null, 3);
      store.compact(2, Cancellation.NEVER);
      assertThat(standing(store)).isOne();
      assertThat(store.latestCommitTs(key(99))).isEmpty();
      assertThat(store.latestCommitTs(key(199))).hasValue(3);
    }
  }

  @Test
  void aDeletedValueIsErasedThoughALaterWriteHasGivenItItsTombstone() throws IOException {
    try (RocksMvccStore store = StepwiseStores.open(dir, OPTIONS, 1)) {
      fill(store, 1);
      List<Mutation> secret = List.of(Mutation.put(key(99), bytes("a secret")));
      store.applyMutationsRaft(new LogPosition(1, 2), secret, List.of(), 2, 2);
      store.deletePrefixAtRaft(new LogPosition(1, 3), bytes("k0"), null, 3);
      List<Mutation> later = List.of(Mutation.put(key(99), bytes("new")));
      store.applyMutationsRaft(new LogPosition(1, 4), later, List.of(), 4, 4);
      assertThat(filesWith("a secret")).isNotEmpty();

      store.compact(3, Cancellation.NEVER);
      StoreErasure erasure = store.files().erasure(3, false);
      assertThat(erasure.delete(() -> true) && erasure.rewrite(1 << 20, () -> true)).isTrue();

      await().until(erasure::isComplete);
      assertThat(filesWith("a secret")).isEmpty();
      assertThat(store.getAt(key(99), 3)).isNull();
      assertThat(store.getAt(key(99), 4)).isEqualTo(bytes("new"));
    }
    assertThat(StoreCheck.check(dir).problems()).isEmpty();
  }

  private List<Path> filesWith(String text) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(dir)) {
      for (Path file : files.toList()) {
        if (Files.isRegularFile(file)
            && new String(Files.readAllBytes(file), ISO_8859_1).contains(text)) {
          found.add(file);
        }
      }
    }
    return found;
  }

  @Test
  void onlySoManyDeletesStand() {
    try (RocksMvccStore store = StepwiseStores.open(dir, OPTIONS, 1)) {
      fill(store, 1);
      for (int ts = 2; ts < PrefixDeletes.MAX_STANDING + 5; ts++) {
        store.deletePrefixAtRaft(new LogPosition(1, ts), bytes("k00"), bytes("x" + ts), ts);
      }
      assertThat(standing(store)).isEqualTo(PrefixDeletes.MAX_STANDING);
      assertThat(store.latestCommitTs(key(9))).hasValue(2);
    }
  }

  /** The work is RocksDB's count of the records that this thread has touched. */
  @ParameterizedTest
  @ValueSource(ints = {50, 500})
  void aBatchOfClearsWalksOverItsPrefixOnce(int clears) throws RocksDBException {
    try (RocksMvccStore store =
            StepwiseStores.open(dir.resolve("store"), OPTIONS, PrefixDeletes.KEYS_PER_STEP / 8);
        RocksDB any = RocksDB.open(dir.resolve("any").toString())) {
      PerfContext counts = any.getPerfContext();
      counts.reset();
      try (RaftBatch batch = store.openRaftBatch()) {
        for (int i = 0; i < clears; i++) {
          long ts = 2L * i + 1;
          batch.applyMutationsRaft(List.of(Mutation.put(key(i), bytes("v"))), List.of(), ts, ts);
          batch.deletePrefixAtRaft(bytes("k"), null, ts + 1);
        }
        batch.commit(new LogPosition(1, 1));
      }
      while (standing(store) > 0) {
        var _ = StepwiseStores.step(store);
      }

      assertThat(counts.getFromMemtableCount() + counts.getNextOnMemtableCount())
          .isBetween((long) clears, 5L * clears);
      for (int i = 0; i < clears; i += clears / 10) {
        assertThat(store.scanAt(KeyRange.all(), 2, 2L * i + 1)).hasSize(1);
        assertThat(store.latestCommitTs(key(i))).hasValue(2L * i + 2);
      }
    }
  }

  private static void fill(RocksMvccStore store, long ts) {
    List<Mutation> puts = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      puts.add(Mutation.put(key(i), bytes("v")));
    }
    store.applyMutationsRaft(new LogPosition(1, ts), puts, List.of(), ts, ts);
  }

  /** Of all keys, a hundred or ten. */
  private static byte[] prefix(Random random) {
    return Arrays.copyOf(key(random.nextInt(KEYS)), random.nextInt(4));
  }

  private static byte[] key(int i) {
    return bytes("k" + String.valueOf(1_000 + i).substring(1));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(KeyValue found) {
    return new String(found.key(), UTF_8) + "=" + new String(found.value(), UTF_8);
  }
}
