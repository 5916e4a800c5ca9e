// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class FeatureLevelTest {

  @TempDir Path dir;

  @ParameterizedTest
  @EnumSource
  void isRaisedByTheLogAndNeverFalls(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      assertThat(FeatureLevel.of(store)).isEqualTo(FeatureLevel.FIRST);
      apply(store, 1, new Request.RaiseLevel(2));
      assertThat(FeatureLevel.of(store)).isEqualTo(2);
      apply(store, 2, new Request.RaiseLevel(1));
      assertThat(FeatureLevel.of(store)).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @EnumSource
  void theFirstIdOfAHistoryStaysUntilItIsForked(StoreKind kind) {
    UUID first = new UUID(1, -1);
    UUID fork = new UUID(-3, 3);
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      assertThat(Lineage.of(store).current()).isEmpty();
      apply(store, 1, new Request.BeginHistory(first, 0));
      assertThat(FeatureLevel.of(store)).isEqualTo(Request.HISTORY_LEVEL);
      apply(store, 2, new Request.BeginHistory(new UUID(2, 2), 0)); // of the next leader
      apply(store, 3, new Request.BeginHistory(fork, 100));

      Lineage.History forked = new Lineage.History(fork, true, new LogPosition(1, 3), 2, 100);
      assertThat(Lineage.of(store).histories())
          .containsExactly(new Lineage.History(first, false, new LogPosition(1, 1), 0, 1), forked);
      assertThat(store.lastCommitTs()).isEqualTo(100);
      assertThat(List.of(2L, 3L, 99L, 100L)).filteredOn(forked::leavesOut).containsExactly(3L, 99L);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aGroupThatGetsItsIdLateKeepsTheTimeOfItsFirstCommand(StoreKind kind) {
    UUID id = new UUID(1, 1);
    long founded = LogTime.ofMillis(1_000);
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      apply(store, 1, new Request.Clock(founded));
      apply(store, 2, new Request.Clock(2 * founded));
      apply(store, 3, new Request.BeginHistory(id, 0, Request.BeginHistory.FIRST_COMMAND));
      assertThat(Lineage.of(store).current()).isEmpty();

      apply(store, 4, new Request.BeginHistory(id, 0, founded));
      assertThat(List.of(0L, 1L, founded - 2, founded - 1, founded, 2 * founded))
          .filteredOn(Lineage.of(store).current().orElseThrow()::isFoundedAfter)
          .containsExactly(founded - 2);
    }
  }

  @Test
  void aRunningGroupDoesNotForkItsHistory() {
    Command fork = new Command(0, List.of(new Request.BeginHistory(new UUID(1, 1), 100)));
    assertThatThrownBy(() -> Proposable.check(fork)).isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aReplicaDoesNotReadWhatANewerReleaseHasWritten() {
    try (CheckpointableStore store = StoreKind.ROCKS.open(dir.resolve("store"))) {
      try (RaftBatch batch = store.openRaftBatch()) {
        batch.putRecord(RecordKeys.level(), new byte[] {FeatureLevel.NEWEST + 1});
        batch.commit(new LogPosition(1, 1));
      }
      assertThatThrownBy(() -> FeatureLevel.checkKnown(store))
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContaining("too old for its group");
    }
  }

  private static void apply(CheckpointableStore store, long index, Request request) {
    LogPosition position = new LogPosition(1, index);
    try (RaftBatch batch = store.openRaftBatch()) {
      assertThat(new Interpreter(batch).interpret(position, Commands.decode(Commands.of(request))))
          .hasSize(1);
      batch.commit(position);
    }
  }

  @Test
  void leasesWhoseCountTheSecondReleaseHasDroppedAreFound() {
    try (CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
      assertThat(StateReads.hasUncountedLeases(store)).isFalse();
      try (RaftBatch batch = store.openRaftBatch()) {
        batch.putRecord(RecordKeys.lease(new UUID(1, 1)), new byte[1]);
        new Totals(batch).addLease(1);
        batch.commit(new LogPosition(1, 0));
      }
      assertThat(StateReads.hasUncountedLeases(store)).isFalse();
      byte[] totals = Objects.requireNonNull(store.getRecord(RecordKeys.totals()));
      try (RaftBatch batch = store.openRaftBatch()) {
        batch.putRecord(RecordKeys.totals(), Arrays.copyOf(totals, 40)); // the most that 0.2 writes
        batch.commit(new LogPosition(1, 1));
      }
      assertThat(StateReads.hasUncountedLeases(store)).isTrue();
    }
  }
}
