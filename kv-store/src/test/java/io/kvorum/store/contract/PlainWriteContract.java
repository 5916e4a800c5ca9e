// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.contract;

import static io.kvorum.api.MvccStore.LATEST;
import static io.kvorum.store.contract.StoreSuite.b;
import static io.kvorum.store.contract.StoreSuite.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.WriteConflictException;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** {@code put} and {@code delete}, for which the store chooses the timestamp. */
public interface PlainWriteContract extends StoreSuite {

  @Test
  default void aSeriesOfPlainWritesLeavesNoOldVersions() {
    for (int i = 0; i < 10; i++) {
      store().put(b("a"), b("" + i));
      store().put(b("b"), b("1"));
      store().delete(b("b"));
      assertThat(store().get(b("b"))).isNull();
      assertThat(store().scan(KeyRange.all(), 9)).containsExactly(new KeyValue(b("a"), b("" + i)));
    }
    assertThat(store().lastCommitTs()).isEqualTo(1);
  }

  @Test
  default void cursorsThatShowNoTimestampDoNotEndASeries() {
    store().putAt(b("k"), b("first"), 10, 0);
    for (int i = 0; i < 3; i++) {
      store().put(b("k"), b("" + i));
      try (MvccCursor cursor = store().openCursor(KeyRange.prefix(b("k")), LATEST, false)) {
        assertThat(cursor.next()).isTrue();
        store().put(b("outside"), cursor.value());
      }
      try (MvccCursor cursor = store().openCursor(KeyRange.prefix(b("new")), LATEST, false)) {
        assertThat(cursor.next()).isFalse();
        store().delete(b("new"));
      }
    }
    store().putAt(b("k"), b("last"), 11, 0);

    assertThat(store().get(b("k"))).isEqualTo(b("last"));
    assertThat(store().lastCommitTs()).isEqualTo(11);
  }

  @Test
  default void aPlainWriteConflictsWithATimestampThatAnOpenCursorShowsLater() {
    store().put(b("k"), b("old"));
    try (MvccCursor cursor = store().openCursor(KeyRange.all(), LATEST, false)) {
      store().put(b("k"), b("new"));
      assertThat(cursor.next()).isTrue();
      long seen = cursor.commitTs();
      store().put(b("k"), b("newer"));

      assertThat(store().getAt(b("k"), seen)).isEqualTo(b("old"));
      assertThat(store().lastCommitTs()).as("one further series").isEqualTo(seen + 1);
      assertThatThrownBy(() -> store().applyMutations(List.of(), List.of(b("k")), seen, seen + 2))
          .isInstanceOf(WriteConflictException.class);
    }
  }

  @Test
  default void aPlainWriteConflictsWithEveryTimestampThatTheCallerKnows() {
    byte[] key = b("k");
    List<Mutation> put = List.of(Mutation.put(key, b("old")));
    Map<String, LongSupplier> waysToKnow =
        Map.of(
            "lastCommitTs",
            store()::lastCommitTs,
            "latestCommitTs",
            () -> store().latestCommitTs(key).orElseThrow(),
            "a cursor",
            () -> {
              try (MvccCursor cursor = store().openCursor(KeyRange.all(), LATEST, false)) {
                assertThat(cursor.next()).isTrue();
                return cursor.commitTs();
              }
            },
            "a snapshot",
            () -> {
              try (MvccSnapshot snapshot = store().snapshot()) {
                return snapshot.lastCommitTs();
              }
            },
            "a direct write",
            () -> {
              store().putAt(key, b("old"), 1, 0);
              return 1;
            },
            "a raft write",
            () -> {
              store().applyMutationsRaft(new LogPosition(1, 1), put, List.of(), 1, 1);
              return 1;
            },
            "a restore",
            () -> {
              CheckpointableStore other = another(StoreOptions.defaults());
              other.putAt(key, b("old"), 1, 0);
              store().restore(new ByteArrayInputStream(state(other)));
              return 1;
            });
    byte[] empty = state(store());
    waysToKnow.forEach((way, known) -> {
      for (Runnable write :
          List.<Runnable>of(() -> store().put(key, b("new")), () -> store().delete(key))) {
        store().restore(new ByteArrayInputStream(empty));
        store().put(key, b("old"));
        long start = known.getAsLong();
        write.run();
        assertThat(store().getAt(key, start)).as(way).isEqualTo(b("old"));
        assertThatThrownBy(() -> store().applyMutations(put, List.of(), start, start + 1), way)
            .isInstanceOf(WriteConflictException.class);
      }
    });
  }

  @Test
  default void aReadAtTheLastCommitRepeatsBesidePlainWrites() {
    store().put(b("k"), b("0"));
    CompletableFuture<Void> writes = putsInAnotherThread();
    while (!writes.isDone()) {
      long ts = store().lastCommitTs();
      byte[] first = store().getAt(b("k"), ts);
      store().put(b("other"), b("")); // waits for the write under way, and begins a series
      assertThat(store().getAt(b("k"), ts)).isEqualTo(first);
    }
    writes.join();
  }

  @Test
  default void aCompactionBesidePlainWritesHasNoneRefused() {
    CompletableFuture<Void> writes = putsInAnotherThread();
    while (!writes.isDone()) {
      store().compact(store().lastCommitTs(), Cancellation.NEVER);
    }
    writes.join();
    assertThat(store().get(b("k"))).isEqualTo(b("200"));
  }

  private CompletableFuture<Void> putsInAnotherThread() {
    return CompletableFuture.runAsync(
        () -> {
          for (int i = 1; i <= 200; i++) {
            store().put(b("k"), b("" + i));
          }
        },
        task -> new Thread(task).start());
  }

  @Test
  default void aPlainWriteGoesAboveTheWatermarkAndUpToTheHighestTimestamp() {
    store().put(b("k"), b("1"));
    store().compact(7, Cancellation.NEVER);
    store().put(b("k"), b("2"));
    assertThat(store().latestCommitTs(b("k"))).hasValue(8);

    store().putAt(b("k"), b("3"), LATEST, 0);
    store().put(b("k"), b("4"));
    assertThat(store().get(b("k"))).isEqualTo(b("4"));

    store().setMinRetainedTs(LATEST);
    assertThatThrownBy(() -> store().delete(b("k"))).isInstanceOf(InvalidArgumentException.class);
    assertThat(store().get(b("k"))).isEqualTo(b("4"));
  }
}
