// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.FlushSchedule;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

@Timeout(200)
@Tag("slow")
class BackgroundWorkTest {

  /** RocksDB holds a flush back when there are as many files that are not merged. */
  private static final int FILES_THAT_WAIT = 20;

  private static final StoreOptions OPTIONS =
      StoreOptions.defaults()
          .withFsmSyncMode(SyncMode.NOWAL)
          .withFlushSchedule(new FlushSchedule(64 << 10, 1, Duration.ofDays(1)));

  @TempDir Path dir;

  @Test
  void flushesAndCheckpointsDoNotWaitForMergesOfOtherDatabases() throws Exception {
    try (RocksMvccStore store = RocksMvccStore.open(dir.resolve("store"), OPTIONS);
        SlowMerge first = new SlowMerge(dir.resolve("other-1"));
        SlowMerge second = new SlowMerge(dir.resolve("other-2"))) {
      for (int i = 1; i <= FILES_THAT_WAIT + 5; i++) {
        write(store, i);
        LogPosition written = new LogPosition(1, i);
        Awaitility.await().until(() -> store.durablePosition().equals(written));
      }
      store.checkpoint(dir.resolve("copy"));
      assertThat(first.hasEnded() || second.hasEnded()).isFalse();
    }
  }

  @Test
  void whatEndsWithTheProcessIsMergesAlone() {
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      write(store, 1);
      store.rewriteFiles(false);
      write(store, 2);
      BackgroundWork.endMerges();
      assertThatThrownBy(() -> store.rewriteFiles(true))
          .hasMessageContaining("merging table files");
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      write(store, 3);
      BackgroundWork.endMerges();
      write(store, 4);
      store.rewriteFiles(false);
      assertThat(store.durablePosition()).isEqualTo(new LogPosition(1, 4));
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir, OPTIONS)) {
      store.rewriteFiles(true);
      assertThat(store.existsAt("k2".getBytes(UTF_8), MvccStore.LATEST)).isTrue();
    }
  }

  @Test
  void theEndOfTheProcessAbortsMergesOfAStoreThatWasOpenedAgain() throws IOException {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Ending.class.getName(),
                dir.toString())
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(new String(child.getInputStream().readAllBytes(), UTF_8))
          .contains("merging table files failed");
    } finally {
      child.destroyForcibly();
    }
  }

  /** A process that goes on merging while it ends, until a merge is aborted. */
  static final class Ending {

    private Ending() {}

    public static void main(String[] args) {
      RocksMvccStore.open(Path.of(args[0]), OPTIONS).close(); // removes the hook
      RocksMvccStore store = RocksMvccStore.open(Path.of(args[0]), OPTIONS);
      Runnable merges =
          () -> {
            for (int i = 1; i <= 2_000; i++) {
              write(store, i);
              store.rewriteFiles(true);
            }
          };
      Runtime.getRuntime().addShutdownHook(new Thread(merges));
    }
  }

  private static void write(RocksMvccStore store, int i) {
    List<Mutation> put = List.of(Mutation.put(("k" + i).getBytes(UTF_8), new byte[100]));
    store.applyMutationsRaft(new LogPosition(1, i), put, List.of(), i, i);
  }

  /** A database of the application's own, with a merge that takes minutes. */
  private static final class SlowMerge implements AutoCloseable {

    private final Options options = new Options().setCreateIfMissing(true);
    private final RateLimiter limiter = new RateLimiter(20_000);
    private final RocksDB db;
    private final CompletableFuture<Void> merge;

    SlowMerge(Path dir) throws Exception {
      options.setDisableAutoCompactions(true);
      options.setWritableFileMaxBufferSize(16 << 10); // the close waits for one
      Random random = new Random(1);
      try (RocksDB filled = RocksDB.open(options, dir.toString());
          FlushOptions flush = new FlushOptions()) {
        for (int i = 0; i < 400; i++) {
          byte[] value = new byte[10_000];
          random.nextBytes(value);
          filled.put(("k" + i % 200).getBytes(UTF_8), value);
          if (i % 200 == 199) {
            filled.flush(flush);
          }
        }
      }
      db = RocksDB.open(options.setRateLimiter(limiter), dir.toString());
      CountDownLatch begun = new CountDownLatch(1);
      merge =
          CompletableFuture.runAsync(
              () -> {
                begun.countDown();
                try {
                  db.compactRange();
                } catch (RocksDBException e) {
                  // the close ends it
                }
              },
              Thread.ofPlatform()::start);
      begun.await();
      Awaitility.await().until(() -> db.getLongProperty("rocksdb.num-running-compactions") > 0);
    }

    boolean hasEnded() {
      return merge.isDone();
    }

    @Override
    public void close() {
      db.abortAllCompactions();
      merge.join();
      db.close();
      limiter.close();
      options.close();
    }
  }
}
