// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.SnapshotFormatException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.WriteConflictException;
import io.kvorum.guide.StoreGuide.Entry;
import io.kvorum.raft.KvNode;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of the guide to the store alone, and holds what the page says. */
class StoreGuideTest {

  @TempDir Path folder;

  private final byte[] key = "user/1".getBytes(UTF_8);
  private final byte[] first = "Ada".getBytes(UTF_8);
  private final byte[] second = "Ada L.".getBytes(UTF_8);

  private RocksMvccStore open(String name) {
    return RocksMvccStore.open(
        folder.resolve(name), StoreOptions.defaults().withFsmSyncMode(SyncMode.NOWAL));
  }

  @Test
  void bothVersionsAreReadAndADirectoryHasOneOpener() {
    assertThat(StoreGuide.usual(folder.resolve("a"), key, first, second))
        .containsExactly(second, first);
    try (MvccStore store = open("a")) {
      assertThat(store.get(key)).isEqualTo(second);
      assertThatThrownBy(() -> open("a")).isInstanceOf(StoreLockedException.class);
    }
  }

  @Test
  void theTimestampOfAReadDecidesWhatItSees() {
    try (MvccStore store = open("a")) {
      store.putAt(key, first, 10, 0);
      store.putAt(key, second, 20, 30);

      assertThat(store.getAt(key, 9)).isNull();
      assertThat(store.getAt(key, 19)).isEqualTo(first);
      assertThat(store.getAt(key, 29)).isEqualTo(second);
      assertThat(store.getAt(key, 30)).isNull();
      assertThat(store.get(key)).as("a value with an expiry").isNull();

      Mutation other = Mutation.put(first, first);
      assertThatThrownBy(() -> store.applyMutations(List.of(other), List.of(key), 19, 21))
          .isInstanceOf(WriteConflictException.class);
      assertThat(store.get(first)).isNull();
    }
  }

  @Test
  void aReplayAppliesExactlyTheEntriesThatTheStoreLacks() {
    List<Entry> log = LongStream.rangeClosed(1, 5).mapToObj(this::entry).toList();
    try (RocksMvccStore store = open("a");
        RocksMvccStore setBack = open("b")) {
      StoreGuide.replay(store, log.subList(0, 2));
      assertThat(store.durablePosition()).isEqualTo(LogPosition.NONE);
      LogPosition held = store.checkpoint(folder.resolve("checkpoint"));
      assertThat(store.durablePosition()).isEqualTo(held).isEqualTo(log.get(1).position());

      setBack.installCheckpoint(folder.resolve("checkpoint")); // as a crash leaves a store
      assertThat(setBack.get(key)).containsExactly(2);
      StoreGuide.replay(setBack, log);

      for (Entry entry : log) {
        assertThat(setBack.getAt(key, entry.ts())).containsExactly((byte) entry.position().index());
      }
      assertThatThrownBy(
              () -> setBack.applyMutationsRaft(log.get(4).position(), List.of(), List.of(), 60, 60))
          .isInstanceOf(InvalidArgumentException.class);
    }
  }

  private Entry entry(long index) {
    Mutation put = Mutation.put(key, new byte[] {(byte) index});
    return new Entry(new LogPosition(1, index), List.of(put), 10 * index);
  }

  @Test
  void compactionEndsThePastButNotAnOpenCursor() {
    try (MvccStore store = open("a")) {
      store.putAt(key, first, 10, 0);
      store.putAt(key, second, 20, 0);
      try (MvccCursor cursor = store.openCursor(KeyRange.all(), 10, false)) {
        StoreGuide.keepOnlyThePresent(store);

        assertThat(cursor.next()).isTrue();
        assertThat(cursor.value()).isEqualTo(first);
      }
      assertThat(store.getAt(key, 20)).isEqualTo(second);
      assertThatThrownBy(() -> store.getAt(key, 19))
          .isInstanceOf(ReadTimestampCompactedException.class);
      assertThatThrownBy(() -> store.putAt(key, first, 20, 0))
          .isInstanceOf(InvalidArgumentException.class);
    }
  }

  @Test
  void aStreamReplacesEverythingWithAllVersionsOrNothing() throws IOException {
    Path file = folder.resolve("snapshot");
    try (MvccStore store = open("a");
        MvccStore copy = open("b")) {
      store.putAt(key, first, 10, 0);
      store.putAt(key, second, 20, 0);
      copy.put(first, first);

      StoreGuide.copy(store, file, copy);

      byte[] whole = Files.readAllBytes(file);
      Files.write(file, Arrays.copyOf(whole, whole.length - 1));
      try (var cut = Files.newInputStream(file)) {
        assertThatThrownBy(() -> copy.restore(cut)).isInstanceOf(SnapshotFormatException.class);
      }
      assertThat(copy.getAt(key, 10)).isEqualTo(first);
      assertThat(copy.getAt(key, 20)).isEqualTo(second);
      assertThat(copy.get(first)).isNull();
    }
  }

  @Test
  void theLocalStoreIsApartFromTheReplicatedOne() {
    try (KvNode node = KvNode.open(folder)) {
      StoreGuide.keepOnThisNode(node, key, first);

      assertThat(node.localStore().get(key)).isEqualTo(first);
      assertThat(node.kv().get(key)).isNull();
      assertThatThrownBy(() -> StoreGuide.replay(node.localStore(), List.of(entry(1))))
          .isInstanceOf(KvException.class)
          .hasMessageContaining("nothing replays it here");
    }
  }
}
