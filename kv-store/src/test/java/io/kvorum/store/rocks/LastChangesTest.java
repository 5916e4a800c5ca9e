// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An unchanged key passes its check without a lookup, and no changed key does. */
final class LastChangesTest {

  private static final int KEYS = 40;
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);

  @TempDir Path dir;

  @Test
  void keysFromBeforeARestartNeedNoLookupUnlessTheyChangeOrExpire() {
    try (RocksMvccStore store = open(dir, CacheLimits.USUAL)) {
      List<Mutation> puts =
          IntStream.range(0, KEYS)
              .<Mutation>mapToObj(i -> Mutation.put(key(i), key(i), i == 7 ? 20 : 0))
              .toList();
      commit(store, batch -> batch.applyMutationsRaft(puts, List.of(), 10, 10));
    }
    try (RocksMvccStore store = open(dir, CacheLimits.USUAL)) {
      assertThat(lookedUp(store, 9, 11)).hasSize(KEYS);
      assertThat(lookedUp(store, 10, 11)).containsExactly(7);

      List<Mutation> delete = List.of(Mutation.delete(key(3)));
      commit(store, batch -> batch.applyMutationsRaft(delete, List.of(), 11, 11));
      assertThat(lookedUp(store, 10, 12)).containsExactly(3, 7);
      assertThat(lookedUp(store, 11, 12)).containsExactly(7);
    }
  }

  @Test
  void tooManyExpiriesCostLookupsOnlyWhileTheyLast() {
    try (RocksMvccStore store = open(dir, CacheLimitsTest.TINY)) {
      List<Mutation> puts =
          IntStream.range(KEYS, KEYS + 100)
              .<Mutation>mapToObj(i -> Mutation.put(key(i), key(i), 20))
              .toList();
      commit(store, batch -> batch.applyMutationsRaft(puts, List.of(), 1, 1));

      assertThat(lookedUp(store, 19, 20)).hasSize(KEYS);
      assertThat(lookedUp(store, 23, 24)).isEmpty();
    }
  }

  /* A key that is looked up joins its batch. */
  private static List<Integer> lookedUp(RocksMvccStore store, long ts, long until) {
    List<Integer> keys = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      try (RaftBatch batch = store.openRaftBatch()) {
        boolean passes = batch.firstConflict(List.of(), List.of(key(i)), ts, until) == null;
        if (!passes || batch.approximateBytes() > 0) {
          keys.add(i);
        }
      }
    }
    return keys;
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 2L * Integer.getInteger("kvorum.effort", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void eachKeyGetsTheVerdictOfTheStoreInMemory(long seed) {
    List<String> expected = play(InMemoryMvccStore.create(OPTIONS), same -> same, seed, "model");
    assertThat(expected).anyMatch(verdict -> verdict.endsWith("changed"));
    List<CacheLimits> all = List.of(CacheLimitsTest.OFF, CacheLimitsTest.TINY, CacheLimits.USUAL);
    for (CacheLimits limits : all) {
      Path own = dir.resolve("store-" + all.indexOf(limits));
      UnaryOperator<CheckpointableStore> restart =
          store -> {
            store.close();
            return open(own, limits);
          };
      List<String> verdicts = play(open(own, limits), restart, seed, "of-" + all.indexOf(limits));
      for (int i = 0; i < expected.size(); i++) {
        assertThat(verdicts.get(i)).as("with %s", limits).isEqualTo(expected.get(i));
      }
    }
  }

  private List<String> play(
      CheckpointableStore first,
      UnaryOperator<CheckpointableStore> restart,
      long seed,
      String name) {
    Random random = new Random(seed);
    List<String> verdicts = new ArrayList<>();
    CheckpointableStore store = first;
    try {
      for (int step = 1; step <= 200; step++) {
        commit(
            store,
            batch -> {
              for (int calls = random.nextInt(4); calls > 0; calls--) {
                write(batch, random);
                check(batch, random, verdicts);
              }
            });
        if (random.nextBoolean() && store instanceof RocksMvccStore rocks) {
          var _ = StepwiseStores.step(rocks);
        }
        if (step % 100 == 30) {
          var _ = store.checkpoint(dir.resolve(name + step));
        } else if (step % 100 == 35) {
          store.installCheckpoint(dir.resolve(name + (step - 5)));
        } else if (step % 100 == 70) {
          store = restart.apply(store);
        } else if (step % 20 == 0) {
          store.compact(store.minRetainedTs(), Cancellation.NEVER);
        }
      }
    } finally {
      store.close();
    }
    return verdicts;
  }

  private static void write(RaftBatch batch, Random random) {
    long now = batch.lastCommitTs() + 1;
    byte[] key = key(random.nextInt(KEYS));
    Consumer<Mutation> apply = one -> batch.applyMutationsRaft(List.of(one), List.of(), now, now);
    switch (random.nextInt(16)) {
      case 0 -> batch.deletePrefixAtRaft(new byte[] {key[0]}, null, now);
      case 1 -> batch.setMinRetainedTs(Math.max(0, now - 30));
      case 2 -> batch.advanceTo(now + random.nextInt(20));
      case 3 -> apply.accept(Mutation.delete(key));
      case 4, 5, 6, 7, 8 -> apply.accept(Mutation.put(key, key, now + 1 + random.nextInt(60)));
      default -> apply.accept(Mutation.put(key, key));
    }
  }

  private static void check(RaftBatch batch, Random random, List<String> verdicts) {
    long last = batch.lastCommitTs();
    long ts = Math.max(batch.minRetainedTs(), last - random.nextInt(12));
    long until = last + 1 + random.nextInt(3);
    for (int i = random.nextInt(4) == 0 ? KEYS : 0; i < KEYS; i++) {
      boolean passes = batch.firstConflict(List.of(), List.of(key(i)), ts, until) == null;
      verdicts.add("key " + i + " from " + ts + " to " + until + (passes ? ": same" : ": changed"));
      KeyRange range = KeyRange.of(key(i), key(i + 1 + i % 3));
      verdicts.add(
          "its range: "
              + Arrays.toString(batch.firstKeyChanged(range, ts, until, Integer.MAX_VALUE)));
    }
  }

  private static void commit(CheckpointableStore store, Consumer<RaftBatch> calls) {
    LogPosition next = new LogPosition(1, Math.max(0, store.appliedPosition().index()) + 1);
    try (RaftBatch batch = store.openRaftBatch()) {
      calls.accept(batch);
      batch.commit(next);
    }
  }

  private static RocksMvccStore open(Path dir, CacheLimits limits) {
    return StepwiseStores.open(dir, OPTIONS, 2, limits);
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) (number / 10), (byte) (number % 10)};
  }
}
