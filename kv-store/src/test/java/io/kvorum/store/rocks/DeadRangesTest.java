// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static io.kvorum.api.MvccStore.LATEST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.store.rocks.db.Durability;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a store remembers of dead keys changes no answer, and spares the steps over them. */
@Timeout(120)
@Tag("slow")
class DeadRangesTest {

  private static final int KEYS = 1_000;
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);

  @TempDir Path dir;

  /** Long runs of deletes, expiries and single writes, against the store that remembers nothing. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void everyAnswerIsThatOfTheInMemoryStore(long seed) {
    Random random = new Random(seed);
    try (CheckpointableStore store = RocksMvccStore.open(dir, OPTIONS);
        CheckpointableStore model = InMemoryMvccStore.create(OPTIONS)) {
      for (int i = 1; i <= 120; i++) {
        long now = 10L * i;
        List<Mutation> mutations = mutations(random, now);
        for (CheckpointableStore each : List.of(store, model)) {
          each.applyMutationsRaft(new LogPosition(1, i), mutations, List.of(), now, now);
        }
        if (random.nextInt(40) == 0) {
          long watermark = now - random.nextInt(200);
          if (watermark > model.minRetainedTs()) {
            store.compact(watermark, Cancellation.NEVER);
            model.compact(watermark, Cancellation.NEVER);
          }
        }
        for (int read = 0; read < 4; read++) {
          long oldest = model.minRetainedTs();
          long ts = random.nextBoolean() ? now : oldest + random.nextLong(now - oldest + 1);
          KeyRange range = range(random);
          int limit = random.nextBoolean() ? 1 : 20;
          assertThat(keys(store.scanAt(range, limit, ts)))
              .as("seed %d, write %d, from %s at %d", seed, i, text(range.start()), ts)
              .isEqualTo(keys(model.scanAt(range, limit, ts)));
          assertThat(keys(store.reverseScanAt(range, limit, ts)))
              .as("seed %d, write %d, backwards to %s at %d", seed, i, text(range.start()), ts)
              .isEqualTo(keys(model.reverseScanAt(range, limit, ts)));
          assertThat(changed(store, range, ts, mutations, now))
              .as("seed %d, write %d, changes from %s since %d", seed, i, text(range.start()), ts)
              .isEqualTo(changed(model, range, ts, mutations, now));
        }
      }
    }
  }

  private static List<Mutation> mutations(Random random, long now) {
    List<Mutation> mutations = new ArrayList<>();
    int from = random.nextInt(KEYS);
    int kind = random.nextInt(4);
    int keys = kind == 0 ? 1 + random.nextInt(3) : random.nextInt(400);
    for (int key = from; key < Math.min(KEYS, from + keys); key++) {
      if (kind == 1) {
        long expireAt = random.nextInt(3) == 0 ? now + 1 + random.nextInt(100) : 0;
        mutations.add(Mutation.put(key(key), new byte[1], expireAt));
      } else if (kind == 0 && random.nextBoolean()) {
        mutations.add(Mutation.put(key(key), new byte[2]));
      } else {
        mutations.add(Mutation.delete(key(key)));
      }
    }
    return mutations;
  }

  /** In a batch that has written something itself, and is given up. */
  private static @Nullable String changed(
      CheckpointableStore store, KeyRange range, long ts, List<Mutation> mutations, long now) {
    try (RaftBatch batch = store.openRaftBatch()) {
      if (ts % 2 == 0 && !mutations.isEmpty()) {
        List<Mutation> one = List.of(Mutation.put(mutations.get(0).key(), new byte[3]));
        batch.applyMutationsRaft(one, List.of(), now + 1, now + 1);
      }
      return text(batch.firstKeyChanged(range, ts, now + 50, KEYS));
    }
  }

  /** A key appears among dead ones that are known, again and again, beside the readers. */
  @Test
  void whatWasWrittenBeforeAReadBeginsIsFound() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    AtomicReference<byte @Nullable []> present = new AtomicReference<>();
    ExecutorService readers = Executors.newFixedThreadPool(2);
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      List<Mutation> deletes = new ArrayList<>();
      for (int i = 0; i < KEYS; i++) {
        deletes.add(Mutation.delete(key(i)));
      }
      apply(store, 1, deletes);
      List<Future<Integer>> reads = new ArrayList<>();
      for (boolean reverse : new boolean[] {false, true}) {
        reads.add(readers.submit(() -> read(store, reverse, present, done)));
      }
      Random random = new Random(1);
      for (int i = 2; i < 800; i += 2) {
        byte[] key = key(random.nextInt(KEYS));
        apply(store, i, List.of(Mutation.put(key, new byte[1])));
        present.set(key);
        assertThat(store.existsAt(key, LATEST)).isTrue(); // meanwhile the others read
        present.set(null);
        apply(store, i + 1, List.of(Mutation.delete(key)));
      }
      done.set(true);
      for (Future<Integer> read : reads) {
        assertThat(read.get(30, TimeUnit.SECONDS)).isNotNegative();
      }
    } finally {
      done.set(true);
      readers.shutdown();
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private static int read(
      RocksMvccStore store,
      boolean reverse,
      AtomicReference<byte @Nullable []> present,
      AtomicBoolean done) {
    int found = 0;
    while (!done.get()) {
      byte[] before = present.get();
      List<KeyValue> first =
          reverse
              ? store.reverseScanAt(KeyRange.all(), 1, LATEST)
              : store.scanAt(KeyRange.all(), 1, LATEST);
      if (before != null && present.get() == before) {
        assertThat(keys(first)).containsExactly(text(before) + " 1");
        found++;
      }
    }
    return found;
  }

  /** The head of a queue: the work does not grow with what was taken from it. */
  @Test
  void aWalkStepsOverDeadKeysOnce() {
    DeadRanges dead = new DeadRanges(DeadRanges.MAX_RANGES);
    int steps = 0;
    for (int taken = 0; taken < KEYS; taken++) {
      DeadRanges.Walk walk = dead.new Walk(key(0), taken + 1);
      int at = 0;
      while (at < taken) {
        DeadRanges.Range around = walk.next(key(at), tombstone(at));
        steps++;
        at = around == null ? at + 1 : firstAtOrAbove(around.to());
      }
      walk.end();
    }
    assertThat(steps).isLessThan(100 * KEYS); // of half a million without it
  }

  /** No scan has to step over them first, and the runs of many writes become few ranges. */
  @Test
  void runsOfDeletesAreKnownWithoutAScan() {
    Generations generations =
        Generations.open(dir, OPTIONS, null, CacheLimits.USUAL, Durability.of(SyncMode.NOSYNC));
    try (LiveEngine live =
        new LiveEngine(dir, generations, generations.openCurrent(), TombstoneWriter.Pace.USUAL)) {
      for (int run = 1; run <= 16; run++) {
        PendingBatch batch = live.get().begin();
        for (int i = 100 * (run - 1); i < 100 * run; i++) {
          batch.write(key(i), tombstone(run));
        }
        live.get().commitRaft(batch, new LogPosition(1, run));
      }
      int ranges = 0;
      try (View view = live.get().view()) {
        for (int at = 0; at < 1_600; ranges++) {
          DeadRanges.Range range = view.deadAround(key(at), 16);
          assertThat(range).as("around key %d", at).isNotNull();
          at = firstAtOrAbove(Objects.requireNonNull(range).to());
        }
      }
      assertThat(ranges).isLessThanOrEqualTo(4);
    }
  }

  @Test
  void writesIntoARangeDoNotMakeEverMoreOfIt() {
    DeadRanges dead = new DeadRanges(DeadRanges.MAX_RANGES);
    DeadRanges.Walk walk = dead.new Walk(key(0), KEYS);
    for (int i = 0; i < KEYS; i++) {
      assertThat(walk.next(key(i), tombstone(i))).isNull();
    }
    walk.end();
    assertThat(dead.known().size()).isEqualTo(1);
    for (int i = 0; i < KEYS; i += 2) {
      dead.writes(key(i));
      assertThat(dead.known().at(key(i), KEYS)).isNull();
      assertThat(dead.known().size()).isLessThanOrEqualTo(DeadRanges.MAX_RANGES);
    }
    assertThat(dead.known().at(key(KEYS - 1), KEYS)).isNotNull();
    dead.writes(new byte[10_000]); // behind none of them
    assertThat(dead.known().size()).isEqualTo(DeadRanges.MAX_RANGES);
  }

  private static byte[] tombstone(int ts) {
    return VersionBytes.tombstone(ts);
  }

  private static int firstAtOrAbove(byte[] key) {
    int at = 0;
    while (Arrays.compareUnsigned(key(at), key) < 0) {
      at++;
    }
    return at;
  }

  private static void apply(RocksMvccStore store, int i, List<Mutation> mutations) {
    store.applyMutationsRaft(new LogPosition(1, i), mutations, List.of(), i, i);
  }

  private static KeyRange range(Random random) {
    int from = random.nextInt(KEYS);
    return random.nextBoolean()
        ? KeyRange.of(key(from), key(from + random.nextInt(KEYS)))
        : random.nextBoolean() ? KeyRange.all() : KeyRange.from(key(from));
  }

  private static List<String> keys(List<KeyValue> found) {
    return found.stream().map(each -> text(each.key()) + " " + each.value().length).toList();
  }

  private static @Nullable String text(byte @Nullable [] key) {
    return key == null ? null : new String(key, UTF_8);
  }

  private static byte[] key(int i) {
    return ("k" + (10_000 + i)).getBytes(UTF_8);
  }
}
