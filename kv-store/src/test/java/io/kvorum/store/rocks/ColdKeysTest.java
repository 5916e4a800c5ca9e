// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static io.kvorum.api.MvccStore.LATEST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.store.rocks.db.BlockCache;
import io.kvorum.store.rocks.db.LookupCosts.Mode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Prefetching in a store whose keys are in its files only, each in a block of its own. */
@Timeout(60)
final class ColdKeysTest {

  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);
  private static final int VALUE_BYTES = 4_000;
  private static final List<byte[]> KEYS =
      IntStream.range(100, 300).mapToObj(i -> ("k" + i).getBytes(UTF_8)).toList();

  @TempDir Path dir;
  private final BlockCache cache = BlockCache.of(OPTIONS);
  private RocksMvccStore store;

  @BeforeEach
  void fill() {
    try (RocksMvccStore filled = RocksMvccStore.open(dir.resolve("store"), OPTIONS)) {
      List<Mutation> puts =
          KEYS.stream().map(key -> Mutation.put(key, new byte[VALUE_BYTES])).toList();
      filled.applyMutationsRaft(new LogPosition(1, 1), puts, List.of(), 1, 1);
    }
    store = RocksMvccStore.open(dir.resolve("store"), OPTIONS, cache);
    setMode(Mode.FORCED);
  }

  @AfterEach
  void close() {
    store.close();
    cache.close();
    assertThat(cache.prefetcher().heldBytes()).isZero();
  }

  private void setMode(Mode mode) {
    store.live().coldKeys().costs().setMode(mode);
  }

  private long cachedKeys() {
    await().pollInterval(Duration.ofMillis(1)).until(() -> cache.prefetcher().heldBytes() == 0);
    return KEYS.stream().filter(store.live().coldKeys()::isCached).count();
  }

  /** A node waits only so long for a repair, which has a store of its own. */
  @Test
  void aStoreOutlivesItsSharedCache() {
    cache.close();
    for (int round = 0; round < 20; round++) {
      assertThat(store.getAllAt(KEYS, 1)).hasSameSizeAs(KEYS);
      KEYS.forEach(key -> assertThat(store.latestCommitTs(key)).hasValue(1));
    }
  }

  @Test
  void onlyAColdStorePrefetches() {
    setMode(Mode.USUAL);
    long readByTheOpen = cachedKeys();
    store.prefetching().begin(KEYS);
    assertThat(cachedKeys()).isEqualTo(readByTheOpen).isLessThan(5);

    setMode(Mode.FORCED);
    store.prefetching().begin(KEYS);
    assertThat(cachedKeys()).isEqualTo(KEYS.size());
  }

  @Test
  void onlyTheScansOfAColdStoreLeaveTheUsualThreads() {
    Executor readers = store.prefetching().readers(Runnable::run);
    Supplier<String> thread = () -> Thread.currentThread().getName();
    assertThat(CompletableFuture.supplyAsync(thread, readers).join()).isEqualTo("kvorum-prefetch");

    setMode(Mode.OFF);
    assertThat(CompletableFuture.supplyAsync(thread, readers).join()).isEqualTo(thread.get());
  }

  /* One seek in sixteen is measured, so it takes many keys to be sure of one. */
  @Test
  void theSeeksOfScansCountAsMisses() {
    List<byte[]> keys =
        IntStream.range(1_000, 3_000).mapToObj(i -> ("s" + i).getBytes(UTF_8)).toList();
    List<Mutation> puts =
        keys.stream().map(key -> Mutation.put(key, new byte[VALUE_BYTES])).toList();
    store.applyMutationsRaft(new LogPosition(1, 2), puts, List.of(), 2, 2);
    store.close();
    store = RocksMvccStore.open(dir.resolve("store"), OPTIONS, cache);
    long byTheOpen = store.prefetching().diskReads().cacheMisses();

    keys.forEach(key -> assertThat(store.scanAt(KeyRange.prefix(key), 1, LATEST)).hasSize(1));

    assertThat(store.prefetching().diskReads().cacheMisses() - byTheOpen).isGreaterThan(100);
  }

  @Test
  void aReadOfManyKeysPrefetchesTheLaterOnes() {
    List<byte[]> keys = new ArrayList<>(KEYS);
    keys.add(2, null); // the call itself gets no further
    assertThatThrownBy(() -> store.entriesAt(keys, LATEST)).hasMessageContaining("key");
    assertThat(cachedKeys()).isEqualTo(KEYS.size());
  }

  @Test
  void aCheckOfManyKeysPrefetchesTheLaterOnes() {
    List<Mutation> absent = List.of(Mutation.delete(new byte[] {1}));
    try (RaftBatch batch = store.openRaftBatch()) {
      assertThat(batch.firstConflict(absent, KEYS, 0, 2)).isNotNull(); // at the first read key
    }
    assertThat(cachedKeys()).isEqualTo(KEYS.size());
  }

  @Test
  void aReadThatMustNotWaitGetsAColdKeyWithoutAReadingThread() {
    Executor none =
        task -> {
          throw new RejectedExecutionException("no reader");
        };
    byte[] key = KEYS.get(100);
    setMode(Mode.OFF);
    assertThat(CachedReader.read(store, none, seen -> seen.getAt(key, LATEST)))
        .isCompletedExceptionally();

    setMode(Mode.FORCED);
    assertThat(CachedReader.read(store, none, seen -> seen.getAt(key, LATEST)).join())
        .hasSize(VALUE_BYTES);
    assertThat(CachedReader.read(store, none, seen -> seen.entriesAt(KEYS, LATEST)).join())
        .hasSameSizeAs(KEYS);
  }

  @Test
  void missesAreCountedAcrossAnInstallAndHitsAreNot() {
    setMode(Mode.OFF);
    var _ = store.checkpoint(dir.resolve("copy"));
    KEYS.forEach(key -> store.getAt(key, LATEST));
    for (int i = 0; i < 3; i++) { // the count is an estimate, and may need several passes
      store.installCheckpoint(dir.resolve("copy"));
      KEYS.forEach(key -> store.getAt(key, LATEST));
    }
    long misses = store.prefetching().diskReads().cacheMisses();
    assertThat(misses).isPositive();

    KEYS.forEach(key -> store.getAt(key, LATEST));
    assertThat(store.prefetching().diskReads().cacheMisses()).isEqualTo(misses);
  }

  /* The use of a closed database would end the JVM. */
  @Test
  void prefetchesGiveWayToInstallsAndToTheClose() {
    var _ = store.checkpoint(dir.resolve("copy"));
    AtomicBoolean isOver = new AtomicBoolean();
    CompletableFuture<Void> flood =
        CompletableFuture.runAsync(() -> {
          while (!isOver.get()) {
            if (cache.prefetcher().heldBytes() < 100_000) {
              store.prefetching().begin(KEYS);
            }
            Thread.onSpinWait();
          }
        });
    try {
      for (int i = 0; i < 3; i++) {
        store.installCheckpoint(dir.resolve("copy"));
        assertThat(store.entriesAt(KEYS, LATEST)).hasSameSizeAs(KEYS);
      }
      store.close();
    } finally {
      isOver.set(true);
    }
    flood.join();
    store.prefetching().begin(KEYS);
    assertThat(cachedKeys()).isZero();
  }
}
