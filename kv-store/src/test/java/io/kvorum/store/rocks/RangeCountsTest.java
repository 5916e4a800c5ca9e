// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Cancellation;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.codec.ComponentLayout;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyGroups;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.Streams;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/** When a count or a range check walks keys, what it remembers, and its races with the writer. */
final class RangeCountsTest {
  private static final int KEYS = 1_000;
  private static final int BLOCK = 10;
  private static final KeyRange ALL = KeyRange.of(key(0), key(KEYS));

  @TempDir Path dir;
  @TempDir Path scratch;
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
  void aLimitEndsACountWithinARememberedBlock() {
    count(ALL, 1);

    KeyQuery.Answer answer = store.queryAt(new KeyCount(List.of(ALL), false, 25), 1, () -> true);
    assertThat(answer.total()).isEqualTo(25);
    assertThat(count(KeyRange.of(answer.stop(), key(KEYS)), 1)).isEqualTo(475);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void theRunsOfAGroupAddUpWheneverAStepRunsOutOfTime(int checksInTime) {
    long[] groups = new long[10];
    // The first group is short, so the next scan passes several groups.
    for (KeyRange rest = KeyRange.of(key(98), key(KEYS)); !rest.isEmpty(); ) {
      AtomicInteger checks = new AtomicInteger();
      KeyGroups query = new KeyGroups(rest, false, 0, new ComponentLayout(1, false), KEYS);
      KeyQuery.Answer step = store.queryAt(query, 1, () -> checks.getAndIncrement() < checksInTime);
      for (int run = 0; run < step.entries().size(); run++) {
        groups[step.entries().get(run).key()[0]] += step.counts()[run];
      }
      if (step.stop() == null) {
        break;
      }
      rest = Ranges.beyond(rest, step.stop(), false);
    }

    assertThat(groups).containsExactly(1, 50, 50, 50, 50, 50, 50, 50, 50, 50);
  }

  @Test
  void blocksThatWereDroppedMeanwhileAreNotJoined() {
    count(ALL, 1);
    delete(0, 40);
    RangeCounts counts = store.live().get().counts();
    CountedBlock lower = counts.beyond(key(0), false).next();
    CountedBlock upper = counts.beyond(lower.to, false).next();
    counts.release();
    write(put(1));

    assertThat(counts.join(lower, upper)).isNull();
    assertThat(count(ALL, 3)).isEqualTo(481);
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
  void aPrefixDeleteDropsBlocksAndEdges() {
    KeyRange small = KeyRange.of(key(950), key(960));
    assertThat(count(small, 1)).isEqualTo(5);
    assertThat(count(ALL, 1)).isEqualTo(500);
    store.deletePrefixAtRaft(new LogPosition(1, 2), new byte[] {9}, null, 2);
    assertThat(count(small, 2)).isZero();
    assertThat(count(ALL, 2)).isEqualTo(450);
  }

  @Test
  @Timeout(60)
  void anEdgeHearsOfWritesAndIsCountedAgainAfterAnExpiry() {
    KeyRange small = KeyRange.of(key(950), key(960));
    assertThat(count(small, 1)).isEqualTo(5);
    write(expiring(951, 3));
    assertThat(count(small, 2)).isEqualTo(6);
    assertThat(walkedBlocks).isZero();
    write(put(0));
    assertThat(count(small, 3)).isEqualTo(5);

    store.live().get().counts().release();
    assertThat(store.live().get().counts().bytes()).isZero();
  }

  @Test
  void aWriteIntoThePastOfABlockDropsIt() {
    write(put(0));
    write(put(0));
    assertThat(count(ALL, 3)).isEqualTo(500);
    store.putAt(key(501), key(501), 2, 0);
    assertThat(List.of(count(ALL, 3), count(ALL, 1))).containsExactly(501L, 500L);
  }

  @Test
  void aBlockDoesNotAnswerForThePastOfADeadRange() {
    delete(200, 600);
    assertThat(count(ALL, 2)).isEqualTo(300);
    assertThat(count(ALL, 1)).isEqualTo(500);
  }

  @Test
  void aBlockDoesNotAnswerForThePastOfADeletedKey() {
    write(Mutation.delete(key(200)));
    assertThat(count(ALL, 2)).isEqualTo(499);
    assertThat(changed(1, 2, 500)).isEqualTo(key(200));
    assertThat(count(ALL, 1)).isEqualTo(500);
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
  void aWalkHearsOfWritesThoughNothingIsRemembered() {
    Runnable forgetsAndWrites =
        () -> {
          store.live().get().counts().release();
          write(put(901));
        };
    assertThat(countBeside(forgetsAndWrites)).isEqualTo(500);
    assertThat(count(ALL, 2)).isEqualTo(501);
  }

  @Test
  void aCountAboveTheLastCommitSeesOneState() {
    assertThat(count(KeyRange.of(key(500), key(KEYS)), 1)).isEqualTo(250);
    assertThat(countBeside(() -> write(Mutation.delete(key(0)), put(901)), 100)).isEqualTo(500);
  }

  @Test
  void aCountThatTheWatermarkPassesBeforeItsWalkIsRefused() {
    write(Mutation.delete(key(500)));
    try (QueriedKeys keys = new QueriedKeys(store.live().get(), ALL, 1)) {
      store.compact(2, Cancellation.NEVER);
      assertThatThrownBy(() -> keys.count(ALL, false, KEYS, () -> true))
          .isInstanceOf(ReadTimestampCompactedException.class);
    }
  }

  /** Merges and groups consist of such scans. */
  @Test
  void theShortScansOfAQueryAreThoseOfTheStore() {
    write(put(21), Mutation.delete(key(40)), expiring(60, 3));
    store.deletePrefixAtRaft(new LogPosition(1, 3), new byte[] {1}, null, 3);
    delete(300, 500);
    Random random = new Random(1);
    for (long ts = 1; ts <= 4; ts++) {
      try (QueriedKeys keys = new QueriedKeys(store.live().get(), ALL, ts)) {
        for (int from = 0; from < 600; from += from < 100 ? 1 : 7) {
          KeyRange range = KeyRange.of(key(from), key(from + 1 + random.nextInt(12)));
          int limit = 1 + from % 3;
          List<KeyValue> expected = store.scanAt(range, limit, ts);
          assertThat(keys.scan(range, false, limit, true)).isEqualTo(expected);
          assertThat(keys.scan(range, true, limit, true))
              .isEqualTo(store.reverseScanAt(range, limit, ts));
          assertThat(keys.scan(range, false, limit, false))
              .isEqualTo(expected.stream().map(e -> new KeyValue(e.key(), new byte[0])).toList());
        }
      }
    }
  }

  @Test
  void aShortScanGoesOnBehindManyCollectedKeys() {
    for (int i = 100; i < 500; i += 50) {
      delete(i, i + 50); // too few for a dead range
    }
    long ts = store.lastCommitTs();
    store.compact(ts, Cancellation.NEVER);
    try (QueriedKeys keys = new QueriedKeys(store.live().get(), ALL, ts)) {
      assertThat(keys.scan(KeyRange.of(key(98), key(KEYS)), false, 2, true))
          .containsExactly(new KeyValue(key(98), key(98)), new KeyValue(key(500), key(500)));
    }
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

  @ParameterizedTest
  @CsvSource({
    "wider than the range, '', 0",
    "the range itself, 05, 0",
    "one of its first keys, 0502, 49",
    "one of its last keys, 0560, 49"
  })
  void aPrefixDeleteDuringAFirstWalkIsNotMissed(String what, String prefix, int left) {
    for (boolean reverse : List.of(false, true)) {
      write(IntStream.range(250, 300).mapToObj(i -> put(2 * i)).toArray(Mutation[]::new));
      store.live().get().counts().release();
      long ts = store.lastCommitTs();
      KeyRange range = KeyRange.prefix(new byte[] {5});
      BooleanSupplier deletesOnce =
          () -> {
            if (store.lastCommitTs() == ts) {
              CompletableFuture.runAsync(() -> deletePrefix(HexFormat.of().parseHex(prefix)))
                  .join();
            }
            return true;
          };
      KeyCount first = new KeyCount(List.of(range), reverse, Long.MAX_VALUE);

      assertThat(store.queryAt(first, ts, deletesOnce).total()).isEqualTo(50);
      assertThat(count(range, ts + 1)).as(what).isEqualTo(left);
    }
  }

  private void deletePrefix(byte[] prefix) {
    long ts = store.lastCommitTs() + 1;
    store.deletePrefixAtRaft(new LogPosition(1, ts), prefix, null, ts);
  }

  @Test
  void manyRangesStayWithinTheLimit() {
    for (int i = 0; i < KEYS; i++) {
      assertThat(count(KeyRange.only(key(i)), 1)).isEqualTo(1 - i % 2);
    }
    assertThat(store.live().get().counts().bytes()).isBetween(40_000L, 50_000L);
  }

  @Test
  void theBoundsOfARangeCountTowardsTheLimit() {
    KeyRange range = KeyRange.of(Arrays.copyOf(key(0), 10_000), Arrays.copyOf(key(4), 10_000));
    assertThat(count(range, 1)).isEqualTo(2);
    assertThat(store.live().get().counts().bytes()).isBetween(20_000L, 21_000L);
  }

  @Test
  void aWalkThatHearsOfAMebibyteOfKeysLeavesNoFurtherBlocks() {
    Mutation[] longKeys =
        IntStream.range(900, 916)
            .mapToObj(i -> Mutation.put(Arrays.copyOf(key(i), 64 << 10), key(i)))
            .toArray(Mutation[]::new);
    assertThat(countBeside(() -> write(longKeys))).isEqualTo(500);
    assertThat(blocks()).as("the one before the write").isEqualTo(1);
    assertThat(count(ALL, 2)).isEqualTo(516);
  }

  @Test
  void countsBesideAWriterAreThoseOfTheirTimestamps() {
    CompletableFuture<?> writer =
        CompletableFuture.runAsync(() -> {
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

  @Test
  void writesDuringAFirstWalkCostOnlyTheirBlocks() {
    // Behind the walk, in its next block, and far ahead of it.
    Runnable writes = () -> write(put(1), Mutation.delete(key(24)), put(777), put(778));
    assertThat(countBeside(writes)).isEqualTo(500);

    assertThat(count(ALL, 2)).isEqualTo(501);
    assertThat(walkedBlocks).isBetween(2, 3);
    assertThat(count(ALL, 2)).isEqualTo(501);
    assertThat(walkedBlocks).isZero();
    assertThat(count(ALL, 1)).isEqualTo(500);
  }

  @Test
  void theFirstExpiryIsTheLowestOfAllBlocks() {
    write(expiring(100, 9), expiring(500, 5), expiring(502, 8), expiring(900, 7));
    for (boolean reverse : List.of(false, false, true)) { // walked, then remembered
      KeyCount all = new KeyCount(List.of(ALL), reverse, Long.MAX_VALUE);
      assertThat(store.queryAt(all, 2, () -> true).firstExpiry()).isEqualTo(5);
    }
    for (int ts = 3; ts <= 9; ts++) {
      write(put(0));
      assertThat(count(ALL, ts)).isEqualTo(store.scanAt(ALL, KEYS, ts).size());
      assertThat(walkedBlocks).as("at %d", ts).isEqualTo(ts == 5 || ts >= 7 ? 1 : 0);
    }
  }

  @Test
  void aBlockLosesItsExpiryWithItsLastExpiringKey() {
    assertThat(count(ALL, 1)).isEqualTo(500);
    write(expiring(4, 50), expiring(5, 60));
    write(put(4));
    assertThat(answer(ALL, 3).firstExpiry()).isLessThanOrEqualTo(60);

    write(Mutation.delete(key(5)));
    assertThat(answer(ALL, 4).firstExpiry()).isEqualTo(KeySource.NEVER);
    assertThat(walkedBlocks).isZero();
    assertThat(answer(ALL, 3).firstExpiry()).as("of an older reader").isEqualTo(60);
  }

  @Test
  void aWalkNotesHowManyKeysOfABlockExpire() {
    write(expiring(4, 6));
    assertThat(count(ALL, 2)).isEqualTo(500);
    write(expiring(5, 6), expiring(7, 6));
    write(Mutation.delete(key(5)));
    write(put(0));
    write(put(0));
    assertThat(count(ALL, 6)).isEqualTo(499);
  }

  @Test
  void aJoinedBlockKeepsTheExpiriesOfBoth() {
    write(expiring(0, 7), expiring(2, 7), expiring(38, 7));
    assertThat(count(ALL, 2)).isEqualTo(500);
    delete(4, 38);
    assertThat(count(ALL, 3)).isEqualTo(483);
    assertThat(blocks()).isEqualTo(49);
    write(put(0));
    for (int ts = 5; ts <= 7; ts++) {
      write(put(100));
    }
    assertThat(count(ALL, 7)).isEqualTo(481);
  }

  @Test
  void aKeyThatIsWrittenAfterItsExpiryIsCountedOnce() {
    write(expiring(44, 3));
    assertThat(count(ALL, 2)).isEqualTo(500);
    write(put(0));
    write(put(44));
    assertThat(count(ALL, 4)).isEqualTo(500);
  }

  @Test
  void countsOfSmallRangesTakeNothingFromATotal() {
    assertThat(count(ALL, 1)).isEqualTo(500);
    countSmallRanges();
    assertThat(count(ALL, 1)).isEqualTo(500);
    assertThat(walkedBlocks).as("its last edge").isLessThanOrEqualTo(1);
  }

  @Test
  void aTotalAfterCountsOfSmallRangesHasWholeBlocks() {
    countSmallRanges();
    assertThat(count(ALL, 1)).isEqualTo(500);
    assertThat(blocks()).isEqualTo(50);
    assertThat(count(ALL, 1)).isEqualTo(500);
    assertThat(walkedBlocks).isZero();
  }

  private void countSmallRanges() {
    int walkedAgain = 0;
    for (int i = 0; i < KEYS; i += 6) {
      KeyRange small = KeyRange.of(key(i), key(i + 4));
      assertThat(count(small, 1)).isEqualTo(2);
      assertThat(count(small, 1)).isEqualTo(2);
      walkedAgain += walkedBlocks;
    }
    assertThat(walkedAgain).as("an eviction may hit the newest edge").isLessThan(10);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void blocksThatAPurgeHasEmptiedAreJoined(boolean reverse) {
    assertThat(count(ALL, 1)).isEqualTo(500);
    delete(0, 800);
    KeyCount all = new KeyCount(List.of(ALL), reverse, Long.MAX_VALUE);
    assertThat(store.queryAt(all, 2, () -> true).total()).isEqualTo(100);

    assertThat(blocks()).isEqualTo(11);
    assertThat(count(ALL, 2)).isEqualTo(100);
    assertThat(walkedBlocks).isZero();
    assertThat(count(ALL, 1)).isEqualTo(500);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStepEndsAmongDeadKeys(boolean reverse) {
    for (int i = 100; i < 900; i += 50) {
      delete(i, i + 50); // too few for a dead range
    }
    long ts = store.lastCommitTs();
    long total = 0;
    int steps = 0;
    for (KeyRange rest = ALL; rest != null; steps++) {
      KeyCount query = new KeyCount(List.of(rest), reverse, Long.MAX_VALUE);
      KeyQuery.Answer answer = store.queryAt(query, ts, () -> false);
      total += answer.total();
      rest = answer.stop() == null ? null : Ranges.beyond(rest, answer.stop(), reverse);
    }
    assertThat(total).isEqualTo(100);
    assertThat(steps).isGreaterThanOrEqualTo(500 / BLOCK);
  }

  @Test
  void aFirstCountGoesOnBehindTheBlocksThatAnotherHasLeftMeanwhile() {
    AtomicInteger own = new AtomicInteger();
    BooleanSupplier isOvertaken = () -> own.incrementAndGet() > 1 || count(ALL, 1) == 500;
    KeyCount all = new KeyCount(List.of(ALL), false, Long.MAX_VALUE);
    assertThat(store.queryAt(all, 1, isOvertaken).total()).isEqualTo(500);
    assertThat(own).hasValue(1);
  }

  @Test
  void aCountWaitsForTheWalkThatIsAheadOfIt() {
    KeyCount all = new KeyCount(List.of(ALL), false, Long.MAX_VALUE);
    AtomicInteger blocksOfFirst = new AtomicInteger();
    AtomicInteger looksOfSecond = new AtomicInteger();
    BooleanSupplier holdsFirst =
        () -> {
          if (blocksOfFirst.incrementAndGet() == 2) {
            // As if the first one were still reading its second block.
            RangeCounts counts = store.live().get().counts();
            counts.release();
            KeyRange rest = KeyRange.of(Ranges.behind(key(2 * BLOCK - 2), false), key(KEYS));
            KeyCount behind = new KeyCount(List.of(rest), false, Long.MAX_VALUE);
            KeyQuery.Answer step =
                store.queryAt(behind, 1, () -> looksOfSecond.incrementAndGet() < 3);
            assertThat(step.total()).as("it walks only once its time is over").isEqualTo(BLOCK);
          }
          return true;
        };
    assertThat(store.queryAt(all, 1, holdsFirst).total()).isEqualTo(500);
  }

  @Test
  void aReaderOfThePastUsesBlocksThatHaveNotChangedSince() {
    write(put(501));
    assertThat(count(ALL, 2)).isEqualTo(501);
    assertThat(count(ALL, 1)).isEqualTo(500);
    assertThat(walkedBlocks).isEqualTo(1);
  }

  @Test
  void aBlockDoesNotAnswerForThePastOfKeysThatWereCollected() {
    write(Mutation.delete(key(500)));
    KeyCount all = new KeyCount(List.of(ALL), false, Long.MAX_VALUE);
    BooleanSupplier isOvertaken =
        () -> {
          if (store.minRetainedTs() == 0) {
            CompletableFuture.runAsync(() -> store.compact(2, Cancellation.NEVER)).join();
            assertThat(count(ALL, 2)).isEqualTo(499);
          }
          return true;
        };
    assertThat(store.queryAt(all, 1, isOvertaken).total()).isEqualTo(500);
  }

  @Test
  void aRepeatedCheckWalksNoKeysThoughOthersAreWritten() {
    assertThat(steps(() -> assertThat(changed(1, 1, 500)).isNull())).isGreaterThan(500);
    write(put(KEYS + 1));
    assertThat(steps(() -> assertThat(changed(1, 2, 500)).isNull())).isZero();

    write(put(501));
    assertThat(steps(() -> assertThat(changed(3, 3, 501)).isNull())).isZero();
    assertThat(steps(() -> assertThat(changed(2, 3, 501)).isEqualTo(key(501))))
        .isLessThan(3 * BLOCK);
    assertThatThrownBy(() -> changed(3, 3, 500)).isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aCheckOfCountedKeysFindsANewValueAndAnExpiry() {
    write(expiring(700, 9));
    assertThat(count(ALL, 2)).isEqualTo(500);
    assertThat(steps(() -> assertThat(changed(2, 8, 500)).isNull())).isZero();
    assertThat(changed(2, 9, 500)).isEqualTo(key(700));

    write(put(300));
    assertThat(changed(2, 3, 500)).isEqualTo(key(300));
  }

  @Test
  void aCheckFindsAValueThatWasWrittenDuringTheFirstWalk() {
    assertThat(countBeside(() -> write(put(900)))).isEqualTo(500);
    assertThat(changed(1, 2, 500)).isEqualTo(key(900));
  }

  @Test
  void aCheckOfCountedKeysFindsTheChangesOfItsOwnBatch() {
    assertThat(count(ALL, 1)).isEqualTo(500);
    try (RaftBatch batch = store.openRaftBatch()) {
      batch.deletePrefixAtRaft(new byte[] {8}, null, 2);
      assertThat(batch.firstKeyChanged(ALL, 1, 2, 500)).isEqualTo(key(800));
      batch.applyMutationsRaft(List.of(put(333)), List.of(), 3, 3);
      assertThat(batch.firstKeyChanged(ALL, 1, 3, 500)).isEqualTo(key(333));
      batch.applyMutationsRaft(List.of(put(0)), List.of(), 4, 4);
      assertThat(batch.firstKeyChanged(ALL, 1, 4, 500)).isEqualTo(key(0));
    }
  }

  /** The counts race with the writer, and each verdict is that of a store without memory. */
  @Test
  void checksBesideCountsHaveTheVerdictsOfAWalk() {
    AtomicBoolean isDone = new AtomicBoolean();
    CompletableFuture<?> counter =
        CompletableFuture.runAsync(() -> {
          for (Random random = new Random(2); !isDone.get(); ) {
            if (random.nextInt(3) == 0) {
              store.live().get().counts().release();
            }
            count(range(random), Math.max(1, store.lastCommitTs() - random.nextInt(3)));
          }
        });
    Random random = new Random(1);
    try (InMemoryMvccStore twin = InMemoryMvccStore.create(StoreOptions.defaults())) {
      twin.restore(new ByteArrayInputStream(Streams.stream(store)));
      for (int ts = 2; ts < 600 * Integer.getInteger("kvorum.effort", 1); ts++) {
        int number = random.nextInt(KEYS);
        Mutation mutation =
            List.of(
                    put(number),
                    put(number),
                    expiring(number, ts + 5),
                    Mutation.delete(key(number)))
                .get(random.nextInt(4));
        write(mutation);
        twin.applyMutationsRaft(new LogPosition(1, ts), List.of(mutation), List.of(), ts, ts);
        KeyRange range = range(random);
        long from = Math.max(1, ts - random.nextInt(4));
        try (RaftBatch batch = store.openRaftBatch();
            RaftBatch expected = twin.openRaftBatch()) {
          assertThat(batch.firstKeyChanged(range, from, ts, KEYS))
              .isEqualTo(expected.firstKeyChanged(range, from, ts, KEYS));
        }
      }
    } finally {
      isDone.set(true);
      counter.join();
    }
  }

  private static KeyRange range(Random random) {
    return KeyRange.of(key(random.nextInt(KEYS / 2)), key(KEYS - random.nextInt(KEYS / 2)));
  }

  private byte @Nullable [] changed(long ts, long until, int maxKeys) {
    try (RaftBatch batch = store.openRaftBatch()) {
      return batch.firstKeyChanged(ALL, ts, until, maxKeys);
    }
  }

  private long steps(Runnable work) {
    try (ThreadReads reads = new ThreadReads(scratch)) {
      return reads.steps(work);
    } catch (RocksDBException e) {
      throw new AssertionError(e);
    }
  }

  private int blocks() {
    List<CountedBlock> all = new ArrayList<>();
    store.live().get().counts().beyond(key(0), false).forEachRemaining(all::add);
    return all.size();
  }

  private void delete(int from, int to) {
    write(
        IntStream.range(from / 2, to / 2)
            .mapToObj(i -> Mutation.delete(key(2 * i)))
            .toArray(Mutation[]::new));
  }

  private static Mutation expiring(int number, long expireAt) {
    return Mutation.put(key(number), key(number), expireAt);
  }

  private long count(KeyRange range, long ts) {
    return answer(range, ts).total();
  }

  /* A count asks for the time after each block that it has walked. */
  private KeyQuery.Answer answer(KeyRange range, long ts) {
    walkedBlocks = 0;
    return store.queryAt(
        new KeyCount(List.of(range), false, Long.MAX_VALUE), ts, () -> ++walkedBlocks > 0);
  }

  private long countBeside(Runnable write) {
    return countBeside(write, 1);
  }

  private long countBeside(Runnable write, long ts) {
    BooleanSupplier writesOnce =
        () -> {
          if (store.lastCommitTs() == 1) {
            CompletableFuture.runAsync(write).join();
          }
          return true;
        };
    return store.queryAt(new KeyCount(List.of(ALL), false, Long.MAX_VALUE), ts, writesOnce).total();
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
