// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Cancellation;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.check.StoreCheck;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.BatchRecords;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A write that replaces more bytes than a batch keeps sends its undo records ahead. */
final class ReplacedValuesTest {

  private static final int KEYS = 10;
  private static final int VALUE_BYTES = 1 << 20;
  private static final CacheLimits LIMITS =
      new CacheLimits(0, 0, 0, 0, 2 << 20, 0, 0, LastChanges.Limits.USUAL, 0, 1);
  private static final List<Mutation> DELETES =
      IntStream.range(0, KEYS).<Mutation>mapToObj(i -> Mutation.delete(key(i))).toList();

  @TempDir Path dir;

  @ParameterizedTest
  @EnumSource
  void bothKindsOfWritesKeepThePast(SyncMode mode) {
    try (RocksMvccStore store = open(mode)) {
      store.applyMutations(puts(1), List.of(), 0, 1);
      store.applyMutations(puts(2), List.of(), 1, 2);
      try (RaftBatch batch = store.openRaftBatch()) {
        batch.applyMutationsRaft(DELETES, List.of(), 2, 3);
        assertThat(Arrays.equals(batch.getAt(key(KEYS - 1), 2), value(KEYS - 1, 2))).isTrue();
        batch.commit(new LogPosition(1, 1));
      }
    }
    try (RocksMvccStore store = open(mode)) {
      assertValues(store, 1, 1);
      assertValues(store, 2, 2);
      assertThat(store.scanAt(KeyRange.all(), 1, 3)).isEmpty();
    }
    assertThat(StoreCheck.check(dir).problems()).isEmpty();
  }

  @Test
  void undoRecordsWithoutTheirWriteDoNoHarm() {
    List<Long> ahead = new ArrayList<>();
    BatchRecords lost = new BatchRecords();
    try (RocksMvccStore store = open(SyncMode.NOSYNC)) {
      store.applyMutations(puts(1), List.of(), 0, 1);
      Engine engine = store.live().get();
      PendingBatch pending = engine.begin();
      DELETES.forEach(delete -> pending.write(delete.key(), VersionBytes.tombstone(2)));
      pending.writeTo(
          lost,
          records -> {
            ahead.add(records.bytes());
            engine.writeRepeatable(records);
          });
    }
    assertThat(lost.bytes()).isLessThan(VALUE_BYTES);
    assertThat(ahead).hasSizeGreaterThan(1).allMatch(bytes -> bytes < 6 * VALUE_BYTES);
    assertThat(StoreCheck.check(dir).problems()).isEmpty();

    try (RocksMvccStore store = open(SyncMode.NOSYNC)) {
      assertValues(store, 2, 1);
      store.applyMutations(puts(2), List.of(), 1, 2);
      assertValues(store, 1, 1);
      store.compact(2, Cancellation.NEVER);
      assertValues(store, 2, 2);
    }
    assertThat(StoreCheck.check(dir).problems()).isEmpty();
  }

  private RocksMvccStore open(SyncMode mode) {
    return StepwiseStores.open(dir, StoreOptions.defaults().withFsmSyncMode(mode), 128, LIMITS);
  }

  private static void assertValues(RocksMvccStore store, long ts, int round) {
    for (int i = 0; i < KEYS; i++) {
      assertThat(Arrays.equals(store.getAt(key(i), ts), value(i, round))).as("key %d", i).isTrue();
    }
  }

  private static List<Mutation> puts(int round) {
    return IntStream.range(0, KEYS)
        .<Mutation>mapToObj(i -> Mutation.put(key(i), value(i, round)))
        .toList();
  }

  private static byte[] key(int number) {
    return new byte[] {'k', (byte) number};
  }

  private static byte[] value(int number, int round) {
    byte[] value = new byte[VALUE_BYTES];
    Arrays.fill(value, (byte) (KEYS * round + number));
    return value;
  }
}
