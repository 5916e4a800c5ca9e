// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An unchanged range passes its check without a walk, and no changed range does. */
final class UnchangedRangesTest {

  private static final int KEYS = 1_536;
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);

  @TempDir Path dir;

  @Test
  void aRangeNeedsNoWalkUnlessAKeyInItChangesOrExpires() {
    KeyRange range = KeyRange.of(key(10), key(20));
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      store.applyMutations(puts(0, KEYS, 0), List.of(), 1, 1);
      store.deleteAt(key(9), 2);
      store.deleteAt(key(20), 2);
      assertThat(isKnownUnchanged(store, range, 1, 3)).isTrue();

      store.deleteAt(key(10), 3);
      assertThat(isKnownUnchanged(store, range, 2, 4)).isFalse();
      assertThat(isKnownUnchanged(store, range, 3, 4)).isTrue();

      store.applyMutations(puts(19, 1, 9), List.of(), 4, 4);
      assertThat(isKnownUnchanged(store, range, 4, 9)).isFalse();
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      assertThat(isKnownUnchanged(store, range, 4, 9)).isFalse();
      assertThat(isKnownUnchanged(store, KeyRange.from(key(20)), 4, 9)).isTrue();
      assertThat(isKnownUnchanged(store, KeyRange.from(key(20)), 3, 9)).isFalse();
    }
  }

  @Test
  void onlyASnapshotBeforeTooManyWritesNeedsTheWalk() {
    KeyRange range = KeyRange.from(key(KEYS));
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      for (long ts = 1; ts <= 10; ts++) {
        store.applyMutations(puts(0, KEYS, 0), List.of(), ts, ts);
      }

      assertThat(isKnownUnchanged(store, range, 8, 11)).isTrue();
      assertThat(isKnownUnchanged(store, range, 6, 11)).isFalse();
    }
  }

  @Test
  void aLookFarAheadCostsLaterChecksNothing() {
    long far = 2 * LastChanges.Limits.USUAL.aheadTs();
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      store.applyMutations(puts(0, KEYS, far), List.of(), 1, 1);

      assertThat(isKnownUnchanged(store, KeyRange.all(), 1, far)).isFalse();
      assertThat(isKnownUnchanged(store, KeyRange.all(), 1, 2)).isTrue();
    }
  }

  private static boolean isKnownUnchanged(
      RocksMvccStore store, KeyRange range, long ts, long until) {
    return store
        .live()
        .writing(() -> store.live().get().begin().isKnownUnchanged(range, ts, until));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void verdictsEqualThoseOfTheStoreInMemory(long seed) {
    Random random = new Random(seed);
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS);
        InMemoryMvccStore twin = InMemoryMvccStore.create(OPTIONS)) {
      for (long ts = 10; ts < 410; ts++) {
        try (RaftBatch batch = store.openRaftBatch();
            RaftBatch expected = twin.openRaftBatch()) {
          List.of(batch, expected).forEach(write(random, ts));
          for (int i = 0; i < 50; i++) {
            int first = random.nextInt(KEYS);
            KeyRange range = KeyRange.of(key(first), key(first + random.nextInt(60)));
            long from = ts - random.nextInt(8);
            int maxKeys = random.nextInt(500) == 0 ? 5 : Integer.MAX_VALUE;
            assertThat(verdict(batch, range, from, ts, maxKeys))
                .isEqualTo(verdict(expected, range, from, ts, maxKeys));
          }
          batch.commit(new LogPosition(1, ts));
          expected.commit(new LogPosition(1, ts));
        }
      }
    }
  }

  private static Consumer<RaftBatch> write(Random random, long ts) {
    int first = random.nextInt(KEYS);
    int kind = random.nextInt(30);
    if (kind == 0) {
      return batch -> batch.deletePrefixAtRaft(Arrays.copyOf(key(first), 1), null, ts);
    }
    List<Mutation> writes =
        switch (kind) {
          case 1, 2 -> puts(first, 300, 0);
          case 3, 4 -> puts(first, 3, ts + 1 + random.nextInt(30));
          case 5, 6, 7, 8 -> List.of(Mutation.delete(key(first)));
          default -> puts(first, 1, 0);
        };
    return batch -> batch.applyMutationsRaft(writes, List.of(), ts, ts);
  }

  private static String verdict(RaftBatch batch, KeyRange range, long ts, long until, int maxKeys) {
    try {
      return Arrays.toString(batch.firstKeyChanged(range, ts, until, maxKeys));
    } catch (InvalidArgumentException e) {
      return e.toString();
    }
  }

  private static List<Mutation> puts(int first, int count, long expireAt) {
    return IntStream.range(first, first + count)
        .<Mutation>mapToObj(i -> Mutation.put(key(i), key(i), expireAt))
        .toList();
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) (number >> 8), (byte) number};
  }
}
