// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.ShortLivedRecords;
import io.kvorum.store.Streams;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The records that a store keeps in memory whole always equal those of its database. */
final class ResidentSpaceTest {

  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);
  private static final KeyRange ALL = KeyRange.prefix(new byte[] {ShortLivedRecords.WRITE_LOCK});
  private static final byte[] COUNTER = {'c'};
  private static final int KEYS = 16; // about half of them fit

  @TempDir Path dir;

  private RocksMvccStore open() {
    return StepwiseStores.open(dir.resolve("store"), OPTIONS, 20, CacheLimitsTest.TINY);
  }

  @Test
  void batchesThatAreCommittedOrDiscardedReadAsInTheModel() {
    Random random = new Random(1);
    try (CheckpointableStore store = open();
        CheckpointableStore model = InMemoryMvccStore.create(OPTIONS)) {
      for (int step = 0; step < 500; step++) {
        long seed = random.nextLong();
        assertThat(play(store, new Random(seed)))
            .as("step %d", step)
            .isEqualTo(play(model, new Random(seed)));
      }
    }
  }

  private static List<Object> play(CheckpointableStore store, Random random) {
    List<Object> answers = new ArrayList<>();
    LogPosition position = next(store);
    try (RaftBatch batch = store.openRaftBatch()) {
      for (int i = 0; i < 4; i++) {
        int kind = random.nextInt(30);
        if (kind == 0) {
          batch.deleteRecords(range(random));
        } else if (kind < 15) {
          batch.deleteRecord(key(random.nextInt(KEYS)));
        } else {
          batch.putRecord(key(random.nextInt(KEYS)), new byte[random.nextInt(3)]);
        }
        answers.add(batch.scanRecords(range(random), random.nextInt(KEYS)));
      }
      if (random.nextInt(4) > 0) {
        batch.commit(position);
      }
    }
    store.scanRecords(ALL, KEYS).forEach(own -> Arrays.fill(own.value(), (byte) 1));
    answers.add(store.scanRecords(range(random), random.nextInt(KEYS)));
    answers.add(Arrays.toString(store.getRecord(key(random.nextInt(KEYS)))));
    return answers;
  }

  @Test
  void anInstallARestoreAndARestartBringTheirOwnRecords() throws IOException {
    try (RocksMvccStore store = open()) {
      replace(store, 0, 1);
      var _ = store.checkpoint(dir.resolve("copy"));
      replace(store, 1, 2);
      byte[] stream = Streams.stream(store);
      assertHolds(store, 2);
      store.installCheckpoint(dir.resolve("copy"));
      assertHolds(store, 1);
      store.restore(new ByteArrayInputStream(stream));
      assertHolds(store, 2);
      replace(store, 2, 3);
      assertHolds(store, 3);
    }
    try (RocksMvccStore store = open()) {
      assertHolds(store, 3);
    }
  }

  @Test
  void tooManyRecordsLeaveTheMemoryUntilTheyAreDeleted() {
    try (RocksMvccStore store = open()) {
      IntStream.rangeClosed(1, KEYS).forEach(i -> replace(store, 0, i));
      assertThat(store.scanRecords(ALL, 99)).hasSize(KEYS);
      assertThatThrownBy(() -> store.cached().scanRecords(ALL, 99))
          .isInstanceOf(CachedReader.Miss.class);
      IntStream.rangeClosed(1, KEYS).forEach(i -> replace(store, i, 0));
      assertHolds(store, 0);
    }
  }

  @Test
  void aReaderFindsAWriteFromTheMomentThatTheDatabaseHasIt() {
    try (RocksMvccStore store = open()) {
      replace(store, 0, 1);
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(
              () -> IntStream.range(1, 3_000).forEach(i -> replace(store, i, i + 1)));
      try {
        do {
          byte[] before = store.getRecord(COUNTER);
          List<KeyValue> found = store.scanRecords(ALL, 9);
          byte[] after = store.getRecord(COUNTER);
          assertThat(found).hasSize(1);
          assertThat(Arrays.compareUnsigned(before, found.get(0).key())).isNotPositive();
          assertThat(Arrays.compareUnsigned(found.get(0).key(), after)).isNotPositive();
        } while (!writer.isDone());
      } finally {
        writer.join();
      }
    }
  }

  /* The cached view opens no iterator. */
  private static void assertHolds(StoreReader store, int number) {
    for (StoreReader view : List.of(store, store.cached())) {
      assertThat(view.scanRecords(ALL, 9)).containsExactly(new KeyValue(key(number), COUNTER));
    }
  }

  private static void replace(CheckpointableStore store, int deleted, int written) {
    LogPosition position = next(store);
    try (RaftBatch batch = store.openRaftBatch()) {
      batch.deleteRecord(key(deleted));
      batch.putRecord(key(written), COUNTER);
      batch.putRecord(COUNTER, key(written));
      batch.commit(position);
    }
  }

  private static LogPosition next(CheckpointableStore store) {
    return new LogPosition(1, Math.max(0, store.appliedPosition().index()) + 1);
  }

  private static KeyRange range(Random random) {
    int from = random.nextInt(KEYS);
    return KeyRange.of(key(from), random.nextInt(9) == 0 ? null : key(from + random.nextInt(KEYS)));
  }

  private static byte[] key(int number) {
    return new byte[] {ShortLivedRecords.WRITE_LOCK, (byte) (number >> 8), (byte) number};
  }
}
