// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.SyncMode;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.codec.ComponentLayout;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyGroups;
import io.kvorum.api.internal.range.KeyMerge;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.Streams;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.store.rocks.db.LookupCosts.Mode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** No cache and no prefetch changes a result, and a batch holds a bounded part of what it reads. */
final class CacheLimitsTest {

  private static final int KEYS = 600;
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);
  static final CacheLimits OFF =
      new CacheLimits(0, 0, 0, 0, 0, 0, 0, new LastChanges.Limits(0, 0, 0), 0, 2);
  static final CacheLimits TINY =
      new CacheLimits(
          5_000, 5_000, 1_000, 1_000, 100, 300, 2, new LastChanges.Limits(4_000, 2, 300), 3_000, 2);

  @TempDir Path dir;
  private boolean triesMemory;
  private int cachedAnswers;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Integer.getInteger("kvorum.effort", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  @Tag("gate")
  void theSameCallsGiveTheSameAnswersWithCachesOffTinyAndAsUsual(long seed) {
    List<Object> expected;
    try (CheckpointableStore model = InMemoryMvccStore.create(OPTIONS)) {
      expected = play(model, seed, dir.resolve("model"));
    }
    CacheLimits manyBlocks = CacheLimits.USUAL.counting(RangeCounts.MAX_BYTES, 8);
    List<CacheLimits> all = List.of(OFF, TINY, manyBlocks, CacheLimits.USUAL);
    for (CacheLimits limits : all) {
      triesMemory = !limits.equals(OFF);
      Mode prefetching = limits.equals(TINY) ? Mode.FORCED : Mode.USUAL;
      Path own = dir.resolve("store-" + all.indexOf(limits));
      try (RocksMvccStore store = StepwiseStores.open(own, OPTIONS, 20, limits)) {
        store.live().coldKeys().costs().setMode(triesMemory ? prefetching : Mode.OFF);
        List<Object> answers = play(store, seed, dir.resolve("copy-" + all.indexOf(limits)));
        for (int i = 0; i < expected.size(); i++) {
          assertThat(answers.get(i)).as("answer %d with %s", i, limits).isEqualTo(expected.get(i));
        }
        assertThat(cachedAnswers > 0).as("answers from memory").isEqualTo(triesMemory);
      }
    }
  }

  private List<Object> play(CheckpointableStore store, long seed, Path copy) {
    cachedAnswers = 0;
    Random random = new Random(seed);
    List<Object> answers = new ArrayList<>();
    for (int step = 1; step <= 300; step++) {
      try (RaftBatch batch = store.openRaftBatch()) {
        for (int calls = 1 + random.nextInt(6); calls > 0; calls--) {
          call(batch, random, answers);
        }
        if (random.nextInt(10) > 0) {
          batch.commit(new LogPosition(1, step));
        }
      }
      int tombstoneSteps = random.nextInt(8);
      for (int i = 0; i < tombstoneSteps && store instanceof RocksMvccStore rocks; i++) {
        var _ = StepwiseStores.step(rocks);
      }
      if (step == 150) {
        var _ = store.checkpoint(copy);
      } else if (step == 160) {
        store.installCheckpoint(copy);
      } else if (step % 40 == 0) {
        store.compact(store.minRetainedTs(), Cancellation.NEVER);
      }
      read(store, random, answers);
    }
    answers.add(ByteBuffer.wrap(Streams.stream(store)));
    return answers;
  }

  private static void call(RaftBatch batch, Random random, List<Object> answers) {
    long last = batch.lastCommitTs();
    long past = Math.max(batch.minRetainedTs(), last - random.nextInt(4));
    byte[] key = key(random.nextInt(KEYS));
    switch (random.nextInt(50)) {
      case 0 -> batch.deletePrefixAtRaft(Arrays.copyOf(key, 1), null, last + 1);
      case 1 -> batch.setMinRetainedTs(Math.max(0, last - 10));
      case 2 -> batch.deleteRecords(range(random));
      case 3, 4 -> batch.deleteRecord(record(random));
      case 5, 6, 7, 8, 9, 10 -> batch.putRecord(record(random), new byte[random.nextInt(4) * 99]);
      case 11, 12, 13 -> answers.add(Arrays.toString(batch.getRecord(record(random))));
      case 14, 15, 16 -> answers.add(Arrays.toString(batch.getAt(key, past)));
      case 17, 18, 19, 20, 21, 22 ->
          batch.applyMutationsRaft(mutations(random, last + 1), List.of(), last + 1, last + 1);
      case 23 -> {
        long late = Math.max(batch.minRetainedTs() + 1, past);
        try {
          batch.applyMutationsRaft(mutations(random, late), List.of(), late, late);
        } catch (WriteConflictException written) {
          answers.add(Arrays.toString(written.key()));
        }
      }
      case 24, 25 -> answers.add(batch.latestCommitTs(key));
      case 26, 27 -> answers.add(batch.expiryAt(key, past));
      case 28 -> answers.add(batch.scanRecords(range(random), 5));
      case 29 -> batch.prefetch(keys(random));
      case 30, 31, 32 -> {
        RaftBatch.Conflict conflict = batch.firstConflict(List.of(), keys(random), past, last + 2);
        answers.add(conflict == null ? "no conflict" : Arrays.toString(conflict.key()));
      }
      default -> {
        try {
          int most = random.nextBoolean() ? random.nextInt(KEYS) : Integer.MAX_VALUE;
          answers.add(Arrays.toString(batch.firstKeyChanged(range(random), past, last + 2, most)));
        } catch (InvalidArgumentException tooManyKeys) {
          answers.add("too many keys");
        }
      }
    }
  }

  private static List<Mutation> mutations(Random random, long now) {
    int from = random.nextInt(KEYS);
    int to = Math.min(KEYS, from + 1 + (random.nextBoolean() ? 0 : random.nextInt(200)));
    boolean deletes = random.nextInt(3) == 0;
    long expireAt = random.nextInt(6) == 0 ? now + 1 + random.nextInt(20) : 0;
    return IntStream.range(from, to)
        .<Mutation>mapToObj(
            i -> deletes ? Mutation.delete(key(i)) : Mutation.put(key(i), key((int) now), expireAt))
        .toList();
  }

  private void read(CheckpointableStore store, Random random, List<Object> answers) {
    long last = store.lastCommitTs();
    long ts = Math.max(store.minRetainedTs(), last - random.nextLong(3) * random.nextLong(5));
    List<byte[]> keys = keys(random);
    answers.add(ask(store, seen -> seen.entriesAt(keys, ts)));
    answers.add(store.entriesAt(range(random), random.nextBoolean(), 20, ts));
    for (byte[] key : List.of(keys.get(0), key(random.nextInt(KEYS)))) {
      answers.add(ask(store, seen -> Arrays.toString(seen.getAt(key, ts))));
    }
    query(store, random, ts, answers);
    answers.add(store.scanRecords(range(random), 5));
    byte[] record = record(random);
    answers.add(ask(store, seen -> Arrays.toString(seen.getRecord(record))));
    KeyRange tail = KeyRange.from(record(random));
    int limit = 1 + random.nextInt(40);
    int maxBytes = random.nextInt(5_000);
    answers.add(ask(store, seen -> seen.recentRecords(tail, limit, maxBytes)));
  }

  private static void query(StoreReader store, Random random, long ts, List<Object> answers) {
    boolean reverse = random.nextBoolean();
    KeyRange all = KeyRange.of(key(0), key(KEYS));
    List<KeyRange> hundreds =
        IntStream.of(0, 2, 3, 5).mapToObj(i -> KeyRange.prefix(new byte[] {(byte) i})).toList();
    for (KeyQuery query :
        List.of(
            new KeyCount(List.of(KeyRange.all()), reverse, Long.MAX_VALUE),
            new KeyCount(
                List.of(KeyRange.from(key(random.nextInt(KEYS)))), reverse, Long.MAX_VALUE),
            new KeyCount(hundreds, reverse, Long.MAX_VALUE),
            new KeyGroups(all, reverse, 0, new ComponentLayout(1, false), KEYS),
            new KeyMerge(hundreds, new int[] {1, 1, 1, 1}, reverse, true, null, 30))) {
      KeyQuery.Answer answer = requireNonNull(store.queryAt(query, ts, () -> true));
      answers.add(List.of(answer.entries(), Arrays.toString(answer.counts())));
    }
    long total = 0;
    for (KeyRange rest = range(random); !rest.isEmpty(); ) { // in the shortest steps
      KeyCount part = new KeyCount(List.of(rest), reverse, Long.MAX_VALUE);
      KeyQuery.Answer step = requireNonNull(store.queryAt(part, ts, () -> false));
      total += step.total();
      if (step.stop() == null) {
        break;
      }
      rest = Ranges.beyond(rest, step.stop(), reverse);
    }
    answers.add(total);
    KeyCount skip = new KeyCount(List.of(all), reverse, 1 + random.nextInt(KEYS));
    byte[] stop = requireNonNull(store.queryAt(skip, ts, () -> true)).stop();
    answers.add(
        stop == null
            ? List.of()
            : store.entriesAt(Ranges.beyond(all, stop, reverse), reverse, 1, ts));
  }

  private <T> T ask(StoreReader store, Function<StoreReader, T> reading) {
    if (!triesMemory) {
      return reading.apply(store);
    }
    try {
      T answer = reading.apply(store.cached());
      cachedAnswers++;
      return answer;
    } catch (CachedReader.Miss miss) {
      return reading.apply(store);
    }
  }

  private static List<byte[]> keys(Random random) {
    return random.ints(8, 0, KEYS).mapToObj(CacheLimitsTest::key).toList();
  }

  private static KeyRange range(Random random) {
    int from = random.nextInt(KEYS);
    return KeyRange.of(key(from), key(from + random.nextInt(300)));
  }

  private static byte[] record(Random random) {
    return key(20 * random.nextInt(KEYS / 20));
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) (number / 100), (byte) (number % 100)};
  }

  @Test
  void aCheckOfManyLongValuesDoesNotHoldThemAll() {
    byte[] value = new byte[2 << 20];
    List<byte[]> keys = IntStream.range(0, 24).mapToObj(CacheLimitsTest::key).toList();
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS.withFsmSyncMode(SyncMode.NOWAL))) {
      for (int i = 0; i < keys.size(); i++) {
        List<Mutation> put = List.of(Mutation.put(keys.get(i), value));
        store.applyMutationsRaft(new LogPosition(1, i + 1), put, List.of(), i + 1, i + 1);
      }
      try (RaftBatch batch = store.openRaftBatch()) {
        assertThat(batch.firstConflict(List.of(), keys, 24, 25)).isNull();
        assertThat(batch.approximateBytes()).isLessThan(CacheLimits.USUAL.batchBytes() + (3 << 20));
        assertThat(batch.firstConflict(List.of(), keys, 23, 25)).isNotNull();

        batch.applyMutationsRaft(List.of(Mutation.delete(key(23))), List.of(), 25, 25);
        batch.deletePrefixAtRaft(key(22), null, 26);
        assertThat(batch.latestCommitTs(key(22))).hasValue(26);
        assertThat(batch.latestCommitTs(key(23))).hasValue(25);
        batch.commit(new LogPosition(1, 25));
      }
      assertThat(store.existsAt(key(23), 24)).isTrue();
      assertThat(store.existsAt(key(23), 25)).isFalse();
    }
  }
}
