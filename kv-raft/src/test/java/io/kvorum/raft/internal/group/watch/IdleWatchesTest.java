// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import static io.kvorum.raft.internal.group.watch.WatchedStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class IdleWatchesTest {

  private final WatchedStore store = new WatchedStore();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final IdleWatches idle =
      new IdleWatches(store.commits, store.waiters, tasks::add, new ManualClock());

  @AfterEach
  void close() {
    store.close();
  }

  private IdleWatches.Reader atEnd(String prefix) {
    store.put("other", "so that it leaves its start");
    IdleWatches.Reader reader =
        idle.reader(KeyRange.prefix(bytes(prefix)), 0, new ProgressTimer(null, 0, () -> 0));
    assertThat(rest(reader)).isEmpty();
    return reader;
  }

  private static List<Long> rest(IdleWatches.Reader reader) {
    List<Long> commits = new ArrayList<>();
    do {
      CommitEvent event = reader.next(100);
      if (event != null) {
        commits.add(event.commitTs());
      }
    } while (!reader.isAtEnd());
    reader.release();
    return commits;
  }

  private static CompletableFuture<Long> rests(IdleWatches.Reader reader) {
    return reader.whenNeeded(reader.position() + 1);
  }

  private void walk() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  @Test
  void aCommitWakesOnlyTheWatchesOfItsKeys() {
    IdleWatches.Reader a = atEnd("a/");
    CompletableFuture<Long> wakesA = rests(a);
    IdleWatches.Reader b = atEnd("b/");
    CompletableFuture<Long> wakesB = rests(b);
    for (int i = 0; i < 50; i++) {
      store.put("a", "beside both");
    }
    long put = store.put("b/1", "v");
    walk();
    assertThat(wakesA).isNotDone();
    assertThat(wakesB).isCompleted();
    assertThat(rest(b)).containsExactly(put);

    long cleared = store.apply(new Request.DeletePrefix(bytes("a"), null));
    walk();
    assertThat(wakesA).isCompleted();
    assertThat(rest(a)).containsExactly(cleared);
  }

  @Test
  void aWatchThatTheWalkHasPassedReadsForItself() {
    var _ = rests(atEnd("a/"));
    IdleWatches.Reader late = atEnd("b/");
    long put = store.put("b/1", "v");
    walk();
    assertThat(rests(late)).isCompleted();
    assertThat(rest(late)).containsExactly(put);
  }

  @Test
  void theWatermarkDoesNotCutOffAnIdleWatch() {
    IdleWatches.Reader reader = atEnd("a/");
    var _ = rests(reader);
    long passed = store.put("b", "v");
    walk();
    store.apply(new Request.Watermark(passed), new Request.Clock(0));
    long put = store.put("a/1", "v");
    walk();
    assertThat(rest(reader)).containsExactly(put);
  }

  @Test
  void commitsThatAreGoneBeforeTheWalkAreNotSkipped() {
    IdleWatches.Reader reader = atEnd("a/");
    CompletableFuture<Long> woken = rests(reader);
    long missed = store.put("a/1", "v");
    store.apply(new Request.Watermark(missed), new Request.Clock(0));
    walk();
    assertThat(woken).isCompleted();
    assertThatThrownBy(() -> rest(reader)).isInstanceOf(ReadTimestampCompactedException.class);
  }

  @Test
  void theEndOfTheReplicaReachesIdleWatches() {
    CompletableFuture<Long> woken = rests(atEnd("a/"));
    store.waiters.stop(() -> new UnavailableException("closed", null));
    assertThatThrownBy(() -> woken.getNow(0L)).hasCauseInstanceOf(UnavailableException.class);
  }
}
