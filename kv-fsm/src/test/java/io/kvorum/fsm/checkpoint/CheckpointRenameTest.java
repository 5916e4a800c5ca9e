// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.Replica;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.apply.ApplyItem;
import io.kvorum.fsm.apply.ApplyLimits;
import io.kvorum.fsm.apply.ApplyLoop;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongConsumer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * D4, D6: a checkpoint whose last step, the rename, fails is none, and stops the state machine; and
 * up to that step one that is due lets entries be applied, and is none.
 */
@Timeout(60)
final class CheckpointRenameTest {

  @TempDir Path dir;

  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final List<Long> cuts = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @EnumSource
  void aRenameThatFailsStopsItAndNothingIsReported(StoreKind kind) throws Exception {
    // A directory with something in it is in the way when the rename comes.
    CheckpointStorage storage =
        new CheckpointStorage((from, to) -> {
          Files.createDirectories(to.resolve("x"));
          DurableFiles.rename(from, to);
        });
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      ApplyLoop loop = loopOf(store);
      Checkpointer checkpointer = checkpointer(store, loop, storage);
      apply(checkpointer, 0);

      assertThatThrownBy(() -> checkpointer.take(10_000))
          .isInstanceOf(StoreFailedException.class)
          .hasRootCauseInstanceOf(IOException.class)
          .hasMessageContaining("a checkpoint could not be written");
      assertThat(storage.getLatestSnapshot()).isNull();
      assertThat(checkpointer.begin()).isEqualTo(TermIndex.INITIAL_VALUE);
      assertThat(failures).hasSize(1);
      assertThatThrownBy(() -> loop.add(item(1))).isInstanceOf(StoreFailedException.class);
      checkpointer.takeDue(); // nor when it is its own turn
      assertThat(checkpointer.close(10_000)).isTrue();
      assertThat(storage.getLatestSnapshot()).isNull();
      assertThat(loop.close(10_000)).isTrue();

      // The checkpoint is whole, so a start gives it its name.
      ApplyLoop next = loopOf(store);
      CheckpointStorage again = new CheckpointStorage();
      Checkpointer restarted = checkpointer(store, next, again);
      assertThat(restarted.begin()).isEqualTo(TermIndex.valueOf(1, 0));
      assertThat(DurableFiles.list(dir.resolve("sm")))
          .containsExactly(dir.resolve("sm/checkpoint-1_0"));
      apply(restarted, 1); // as Ratis does, which begins at the newest checkpoint
      assertThat(restarted.take(10_000)).contains(Replica.at(1));
      assertThat(again.getLatestSnapshot()).isNotNull();
      assertThat(next.close(10_000)).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void entriesAreAppliedWhileOneThatIsDueIsFinished(StoreKind kind) throws Exception {
    Semaphore copied = new Semaphore(0);
    Semaphore renames = new Semaphore(0);
    CheckpointStorage storage =
        new CheckpointStorage((from, to) -> {
          copied.release();
          renames.acquireUninterruptibly();
          DurableFiles.rename(from, to);
        });
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      ApplyLoop loop = loopOf(store);
      Checkpointer checkpointer = checkpointer(store, loop, storage);
      apply(checkpointer, 0);
      checkpointer.takeDue();
      assertThat(copied.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
      apply(checkpointer, 1);
      assertThat(store.appliedPosition()).isEqualTo(Replica.at(1));
      assertThat(storage.getLatestSnapshot()).as("not reported yet").isNull();
      assertThat(cuts).isEmpty();
      assertThat(checkpointer.close(50)).as("waits for it").isFalse();

      renames.release();
      assertThat(checkpointer.close(10_000)).isTrue();
      assertThat(storage.getLatestSnapshot()).isNotNull();
      assertThat(storage.newest().orElseThrow().position()).isEqualTo(Replica.at(0));
      assertThat(cuts).containsExactly(0L);
      assertThat(failures).isEmpty();
      assertThat(loop.close(10_000)).isTrue();
    }
  }

  /** Ratis installs with a lock without which the replica answers no heartbeat. */
  @ParameterizedTest
  @EnumSource
  void theLastPartOfACopyWaitsForOneThatIsFinished(StoreKind kind) throws Exception {
    Semaphore renames = new Semaphore(0);
    CheckpointStorage storage =
        new CheckpointStorage((from, to) -> {
          renames.acquireUninterruptibly();
          DurableFiles.rename(from, to);
        });
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      ApplyLoop loop = loopOf(store);
      Checkpointer checkpointer = checkpointer(store, loop, storage);
      apply(checkpointer, 0);
      checkpointer.takeDue();
      await().until(renames::hasQueuedThreads);
      checkpointer.beforePart("copy", 1, false);
      CompletableFuture<Void> last =
          CompletableFuture.runAsync(() -> checkpointer.beforePart("copy", 1, true));
      assertThatThrownBy(() -> last.get(100, TimeUnit.MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
      renames.release();
      assertThat(last).succeedsWithin(Duration.ofSeconds(30));
      assertThat(checkpointer.close(10_000)).isTrue();
      assertThat(loop.close(10_000)).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRenameThatFailsBesideTheWritesStopsThem(StoreKind kind) throws Exception {
    CheckpointStorage storage =
        new CheckpointStorage((from, to) -> {
          throw new IOException("the disk is gone");
        });
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      ApplyLoop loop = loopOf(store);
      Checkpointer checkpointer = checkpointer(store, loop, storage);
      apply(checkpointer, 0);
      checkpointer.takeDue();
      await().until(() -> !failures.isEmpty());
      assertThat(checkpointer.close(10_000)).isTrue();
      assertThat(failures).hasSize(1);
      assertThatThrownBy(() -> loop.add(item(1)))
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContaining("a checkpoint could not be written")
          .hasRootCauseMessage("the disk is gone");
      assertThat(storage.getLatestSnapshot()).isNull();
      assertThat(cuts).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aLogThatCannotBeCutStopsIt(StoreKind kind) throws Exception {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      ApplyLoop loop = loopOf(store);
      Checkpointer checkpointer =
          checkpointer(
              store,
              loop,
              new CheckpointStorage(),
              cut -> {
                throw new StoreFailedException("the log is gone", null);
              });
      apply(checkpointer, 0);
      checkpointer.takeDue();
      await().until(() -> !failures.isEmpty());
      assertThat(checkpointer.close(10_000)).isTrue();
      assertThat(failures).hasSize(1);
      assertThatThrownBy(() -> loop.add(item(1)))
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContaining("the log is gone");
    }
  }

  @Test
  @Tag("slow")
  @Tag("nightly")
  @Timeout(300)
  void anInstallationWaitsForAQueueThatTakesOverAMinute() throws Exception {
    try (CheckpointableStore store = StoreKind.MEMORY.open(dir.resolve("store"))) {
      ApplyLoop loop = loopOf(store);
      Checkpointer checkpointer = checkpointer(store, loop, new CheckpointStorage());
      CompletableFuture<Boolean> disk = new CompletableFuture<>();
      ApplyItem slow = item(0);
      var _ = slow.future().thenRun(disk::join); // holds the thread that applies
      checkpointer.handOver(slow, 1);
      checkpointer.pause();

      CompletableFuture<Void> resumed = CompletableFuture.runAsync(checkpointer::resume);
      await()
          .atMost(Duration.ofMinutes(2))
          .during(Duration.ofSeconds(65))
          .until(() -> !resumed.isDone());
      disk.complete(true);

      resumed.get();
      assertThat(failures).isEmpty();
      assertThat(loop.close(10_000)).isTrue();
    }
  }

  private Checkpointer checkpointer(
      CheckpointableStore store, ApplyLoop loop, CheckpointStorage storage) throws IOException {
    return checkpointer(store, loop, storage, cuts::add);
  }

  private Checkpointer checkpointer(
      CheckpointableStore store, ApplyLoop loop, CheckpointStorage storage, LongConsumer cut)
      throws IOException {
    storage.init(dir.resolve("sm"), dir.resolve("tmp"));
    Checkpointer checkpointer =
        new Checkpointer(store, loop, storage, CheckpointSchedule.NEVER, LogTail.NONE, cut);
    checkpointer.start(new LogRange(0, 9));
    return checkpointer;
  }

  private ApplyLoop loopOf(CheckpointableStore store) {
    return new ApplyLoop(store, new Remembered(), ApplyLimits.defaults(), () -> -1, "apply");
  }

  private static void apply(Checkpointer checkpointer, long index) {
    ApplyItem item = item(index);
    checkpointer.handOver(item, 1);
    var _ = Replica.get(item.future());
  }

  private static ApplyItem item(long index) {
    byte[] key = ("k" + index).getBytes(UTF_8);
    return ApplyItem.ofCommand(
        Replica.at(index), Commands.write(List.of(Mutation.put(key, key))), null);
  }

  private final class Remembered implements ApplyLoop.Observer {

    @Override
    public void skipped(LogPosition position) {
      assertThat(position).isEqualTo(Replica.at(0));
    }

    @Override
    public void applied(LogPosition position) {
      assertThat(position.index()).isBetween(0L, 1L);
    }

    @Override
    public void failed(Throwable first) {
      failures.add(first);
    }
  }
}
