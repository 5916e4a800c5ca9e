// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.Durability;
import io.kvorum.store.rocks.db.FailStop;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * D6 with failures that the operating system reports: the next log file is a link to a device that
 * takes no bytes, or to one that cannot be synced.
 */
@Timeout(60)
class EngineFailureTest {

  private static final int LOG_NUMBERS = 200;
  private static final int VALUE_BYTES = 10_000;

  @TempDir Path dir;

  private final List<StoreFailedException> told = new ArrayList<>();

  @Test
  void aWriteThatTheDiskDoesNotTakeStopsIt() throws IOException {
    stopsAt("/dev/full", SyncMode.NOSYNC, "No space left");
    assertThat(told.get(0)).hasMessageContaining("free disk space");
  }

  @Test
  void aSyncThatFailsStopsIt() throws IOException {
    stopsAt("/dev/null", SyncMode.SYNC, "While fdatasync");
  }

  /**
   * R4: RocksDB itself goes on once a disk that was full has room again, and no setting keeps it
   * from that. The store does not.
   */
  @ParameterizedTest
  @ValueSource(strings = {"direct write", "sync", "flush"})
  void aFullDiskThatABackgroundFlushMetStopsItThoughThereIsRoomAgain(String next)
      throws IOException {
    assumeTrue(Files.exists(Path.of("/dev/full")), "Linux: /dev/full");
    Path generation = dir.resolve("gen-000001");
    StoreOptions small =
        StoreOptions.defaults().withMaxValueBytes(VALUE_BYTES).withMemoryBudget(12 << 20);
    try (Engine engine =
        Engine.open(
            generation,
            small,
            null,
            CacheLimits.USUAL,
            Durability.of(SyncMode.NOSYNC),
            new FailStop(generation),
            /* create= */ true)) {
      Database db = engine.database();
      write(engine, 1, new byte[3 << 20]); // fills the memtable
      Path table = nextTable(generation);
      Files.createSymbolicLink(table, Path.of("/dev/full"));
      write(engine, 2); // begins its flush
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> db.property("rocksdb.background-errors") > 0);
      await("RocksDB has flushed again")
          .atMost(Duration.ofSeconds(30))
          .until(() -> db.property("rocksdb.num-immutable-mem-table") == 0);
      engine.checkWorking();

      assertThatThrownBy(
              () -> {
                switch (next) {
                  case "direct write" -> engine.raiseWatermark(1);
                  case "sync" -> engine.makeDurable();
                  default -> db.flush();
                }
              })
          .isInstanceOf(StoreFailedException.class);
      assertThatThrownBy(engine::checkWorking).isInstanceOf(StoreFailedException.class);
    }
  }

  /** All files take their numbers from one counter, and a flush begins a new log first. */
  private static Path nextTable(Path generation) throws IOException {
    int highest =
        DurableFiles.list(generation).stream()
            .map(file -> file.getFileName().toString().replaceAll("\\D", ""))
            .filter(digits -> digits.length() == 6)
            .mapToInt(Integer::parseInt)
            .max()
            .orElseThrow();
    return generation.resolve(String.format(Locale.ROOT, "%06d.sst", highest + 2));
  }

  /** What only the memory of the old content has is not worth a flush, and no failure of one. */
  @Test
  void aRestoreDoesNotWriteWhatItReplaces() throws IOException {
    assumeTrue(Files.exists(Path.of("/dev/full")), "Linux: /dev/full");
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    try (RocksMvccStore source =
        RocksMvccStore.open(dir.resolve("source"), StoreOptions.defaults())) {
      source.applyMutations(List.of(Mutation.put(key(1), key(2))), List.of(), 0, 1);
      try (MvccSnapshot snapshot = source.snapshot()) {
        snapshot.writeTo(stream);
      }
    }
    StoreOptions unlogged = StoreOptions.defaults().withFsmSyncMode(SyncMode.NOWAL);
    try (CheckpointableStore store = RocksMvccStore.open(dir.resolve("store"), unlogged)) {
      store.onFailure(told::add);
      try (RaftBatch batch = store.openRaftBatch()) {
        batch.applyMutationsRaft(List.of(Mutation.put(key(3), key(4))), List.of(), 0, 1);
        batch.commit(new LogPosition(1, 1));
      }
      linkNext(dir.resolve("store/gen-000001"), "sst", "/dev/full");
      store.restore(new ByteArrayInputStream(stream.toByteArray()));
      assertThat(told).isEmpty();
      assertThat(store.getAt(key(1), MvccStore.LATEST)).isEqualTo(key(2));
      assertThat(store.getAt(key(3), MvccStore.LATEST)).isNull();
    }
  }

  /** The engine begins a new log, which is the device, and writes until it notices. */
  private void stopsAt(String device, SyncMode mode, String message) throws IOException {
    assumeTrue(Files.exists(Path.of(device)), "Linux: " + device);
    Path generation = dir.resolve("gen-000001");
    FailStop failStop = new FailStop(generation);
    Engine engine =
        Engine.open(
            generation,
            StoreOptions.defaults(),
            null,
            CacheLimits.USUAL,
            Durability.of(mode),
            failStop,
            /* create= */ true);
    engine.onFailure(told::add);
    write(engine, 1);
    engine.makeDurable();
    linkNext(generation, "log", device);
    assertThatThrownBy(
            () -> {
              engine.database().flush(); // begins the next log
              write(engine, 2);
            })
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining(message);
    assertThat(told).singleElement().satisfies(e -> assertThat(e).hasMessageContaining(message));
    assertThatThrownBy(engine::checkWorking)
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining(message);
    engine.close();
    unlink(generation);
    Engine reopened =
        Engine.open(
            generation,
            StoreOptions.defaults(),
            null,
            CacheLimits.USUAL,
            Durability.of(mode),
            new FailStop(generation),
            /* create= */ false);
    try {
      assertThat(reopened.applied()).isEqualTo(new LogPosition(1, 1));
      assertThat(reopened.liveAt(key(1), MvccStore.LATEST, false)).isNotNull();
      assertThat(reopened.liveAt(key(2), MvccStore.LATEST, false)).isNull();
    } finally {
      reopened.close();
    }
  }

  private static void write(Engine engine, int index) {
    write(engine, index, key(index));
  }

  private static void write(Engine engine, int index, byte[] value) {
    PendingBatch batch = engine.begin();
    batch.write(key(index), VersionBytes.put(index, value, 0));
    engine.commitRaft(batch, new LogPosition(1, index));
  }

  private static void linkNext(Path generation, String kind, String device) throws IOException {
    for (int i = 1; i < LOG_NUMBERS; i++) {
      Path next = generation.resolve(String.format(Locale.ROOT, "%06d.%s", i, kind));
      if (!Files.exists(next)) {
        Files.createSymbolicLink(next, Path.of(device));
      }
    }
  }

  /** The log that was begun has lost everything; there are no later ones. */
  private static void unlink(Path generation) throws IOException {
    boolean first = true;
    for (int i = 1; i < LOG_NUMBERS; i++) {
      Path log = generation.resolve(String.format(Locale.ROOT, "%06d.log", i));
      if (Files.isSymbolicLink(log)) {
        Files.delete(log);
        if (first) {
          Files.createFile(log);
          first = false;
        }
      }
    }
  }

  private static byte[] key(int i) {
    return ("k" + i).getBytes(UTF_8);
  }
}
