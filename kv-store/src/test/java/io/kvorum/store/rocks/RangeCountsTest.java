// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.range.KeyCount;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a count walks keys, how much it remembers, and its races with the writer. */
final class RangeCountsTest {
  private static final int KEYS = 1_000;
  private static final int BLOCK = 10;
  private static final KeyRange ALL = KeyRange.of(key(0), key(KEYS));

  @TempDir Path dir;
  private RocksMvccStore store;
  private int walkedBlocks;

  @BeforeEach
  void fill() {
    store =
        StepwiseStores.open(
            dir,
            StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC),
            1,
            CacheLimits.USUAL.counting(50_000, BLOCK));
    write(IntStream.range(0, KEYS / 2).mapToObj(i -> put(2 * i)).toArray(Mutation[]::new));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aRepeatedCountWalksNoKeysEvenAfterWritesAndInThePast() {
    assertThat(count(ALL, 1)).isEqualTo(500);
    assertThat(walkedBlocks).isEqualTo(51);
    write(put(1), put(2), put(501), Mutation.delete(key(3)));
    write(Mutation.delete(key(0)));

    for (int ts = 1; ts <= 3; ts++) {
      assertThat(count(ALL, ts)).isEqualTo(List.of(500L, 502L, 501L).get(ts - 1));
      assertThat(walkedBlocks).isZero();
    }
  }

  @Test
  void onlyTheBlockOfAnExpiryOrAPrefixDeleteIsCountedAgain() {
    assertThat(count(ALL, 1)).isEqualTo(500);
    write(Mutation.put(key(4), key(4), 3));
    assertThat(count(ALL, 2)).isEqualTo(500);
    assertThat(walkedBlocks).isZero();

    store.deletePrefixAtRaft(new LogPosition(1, 3), key(904), null, 3);
    assertThat(count(ALL, 3)).isEqualTo(498);
    assertThat(walkedBlocks).isEqualTo(2);
  }

  @Test
  void aBlockThatHasForgottenAChangeIsCountedAgain() {
    assertThat(count(ALL, 1)).isEqualTo(500);
    for (int i = 0; i < 100; i++) {
      write(i % 2 == 0 ? put(1) : Mutation.delete(key(1)));
    }
    for (int ts = 1; ts <= 101; ts++) {
      assertThat(count(ALL, ts)).isEqualTo(501 - ts % 2);
    }
  }

  @Test
  void aWriteAheadOfAWalkIsNotMissed() {
    assertThat(countBeside(() -> write(put(901)))).isEqualTo(500);
    assertThat(count(ALL, 2)).isEqualTo(501);
  }

  @Test
  void aPrefixDeleteAheadOfAWalkIsNotMissed() {
    assertThat(
            countBeside(
                () -> store.deletePrefixAtRaft(new LogPosition(1, 2), new byte[] {9}, null, 2)))
        .isEqualTo(500);
    assertThat(count(ALL, 1)).as("leaves no block that ignores the delete").isEqualTo(500);
    assertThat(count(ALL, 2)).isEqualTo(450);
  }

  @Test
  void manyRangesStayWithinTheLimit() {
    for (int i = 0; i < KEYS; i++) {
      assertThat(count(KeyRange.only(key(i)), 1)).isEqualTo(1 - i % 2);
    }
    assertThat(store.live().get().counts().bytes()).isBetween(40_000L, 50_000L);
  }

  @Test
  void countsBesideAWriterAreThoseOfTheirTimestamps() {
    CompletableFuture<?> writer =
        CompletableFuture.runAsync(
            () -> {
              Random random = new Random(1);
              for (int i = 0; i < 5_000 * Integer.getInteger("kvorum.effort", 1); i++) {
                int number = random.nextInt(KEYS);
                write(random.nextBoolean() ? put(number) : Mutation.delete(key(number)));
              }
            });
    try {
      for (Random random = new Random(2); !writer.isDone(); ) {
        long ts = Math.max(1, store.lastCommitTs() - random.nextInt(3));
        KeyRange range = KeyRange.of(key(random.nextInt(KEYS)), key(KEYS));
        assertThat(count(range, ts)).isEqualTo(store.scanAt(range, KEYS, ts).size());
      }
    } finally {
      writer.join();
    }
  }

  /* A count asks for the time after each block that it has walked. */
  private long count(KeyRange range, long ts) {
    walkedBlocks = 0;
    return store
        .queryAt(new KeyCount(List.of(range), false, Long.MAX_VALUE), ts, () -> ++walkedBlocks > 0)
        .total();
  }

  private long countBeside(Runnable write) {
    BooleanSupplier writesOnce =
        () -> {
          if (store.lastCommitTs() == 1) {
            CompletableFuture.runAsync(write).join();
          }
          return true;
        };
    return store.queryAt(new KeyCount(List.of(ALL), false, Long.MAX_VALUE), 1, writesOnce).total();
  }

  private void write(Mutation... mutations) {
    long ts = store.lastCommitTs() + 1;
    store.applyMutationsRaft(new LogPosition(1, ts), List.of(mutations), List.of(), ts, ts);
  }

  private static Mutation put(int number) {
    return Mutation.put(key(number), key(number));
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) (number / 100), (byte) (number % 100)};
  }
}
