// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.fsm.Replica;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.apply.RecentChecksums.Mark;
import io.kvorum.fsm.apply.TwinStore;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class AppliedChecksumTest {

  private static final ByteString HISTORY =
      Commands.of(new Request.BeginHistory(new UUID(1, 2), 0));
  private static final ByteString RAISE =
      Commands.of(new Request.RaiseLevel(Request.CHECKSUM_LEVEL));

  @TempDir Path dir;

  private static ByteString put(String value) {
    return Commands.write(List.of(Mutation.put(new byte[] {1}, value.getBytes(UTF_8))));
  }

  /* All in one batch, as a restore or a repair applies them. */
  private static CheckpointableStore replayed(long term, ByteString... log) {
    CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (int i = 0; i < log.length; i++) {
        assertThat(replay.add(new LogReplay.Entry(new LogPosition(term, i), log[i]))).isTrue();
      }
      replay.finish();
    }
    return store;
  }

  private static long checksum(long term, ByteString... log) {
    try (CheckpointableStore store = replayed(term, log)) {
      return AppliedChecksum.of(store);
    }
  }

  @Test
  void contentOrderAndTermCountEvenIfTheKeyIsOverwritten() {
    assertThat(
            List.of(
                checksum(1, HISTORY, RAISE, put("a"), put("b"), put("z")),
                checksum(1, HISTORY, RAISE, put("c"), put("b"), put("z")),
                checksum(1, HISTORY, RAISE, put("b"), put("a"), put("z")),
                checksum(2, HISTORY, RAISE, put("a"), put("b"), put("z"))))
        .doesNotHaveDuplicates();
  }

  /** Another value would stop healthy replicas during a rolling upgrade. */
  @Test
  void theFormulaNeverChanges() {
    assertThat(checksum(1, HISTORY, RAISE, put("a"))).isEqualTo(-3992923447202692353L);
  }

  @Test
  void nothingIsStoredBelowItsLevel() {
    try (CheckpointableStore store = replayed(1, HISTORY, put("a"))) {
      assertThat(store.getRecord(RecordKeys.checksum())).isNull();
    }
  }

  @Test
  void itsLevelNeedsAHistory() {
    try (CheckpointableStore store = replayed(1, RAISE, put("a"))) {
      assertThat(FeatureLevel.of(store)).isEqualTo(FeatureLevel.FIRST);
      assertThat(store.getRecord(RecordKeys.checksum())).isNull();
    }
  }

  @ParameterizedTest
  @EnumSource(SyncMode.class)
  void restartsAndBatchesDoNotChangeIt(SyncMode mode) throws IOException {
    ByteString[] log = {HISTORY, RAISE, put("a"), put("b")};
    StoreOptions options = StoreOptions.defaults().withFsmSyncMode(mode);
    for (int length : new int[] {1, 3, 4, 4}) {
      try (CheckpointableStore store = RocksMvccStore.open(dir.resolve("store"), options);
          Replica replica = new Replica(store, dir).start()) {
        for (int i = 0; i < length; i++) {
          replica.apply(i, log[i]);
        }
        assertThat(replica.machine.checksums().newest())
            .contains(new Mark(length - 1, checksum(1, Arrays.copyOf(log, length))));
      }
    }
  }

  @Test
  void aRepairedStoreHasTheChecksumOfItsSource() throws IOException {
    try (CheckpointableStore store = replayed(1, HISTORY, RAISE, put("bad"), put("z"));
        CheckpointableStore source = replayed(1, HISTORY, RAISE, put("a"));
        Replica replica = new Replica(store, dir).start()) {
      TwinStore twin =
          new TwinStore(source, index -> new LogReplay.Entry(Replica.at(index), put("z")));
      replica.machine.checkpointer().replaceBy(twin, dir.resolve("scratch"));
      assertThat(replica.machine.checksums().upTo(3))
          .containsExactly(new Mark(3, checksum(1, HISTORY, RAISE, put("a"), put("z"))));
    }
  }
}
