// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class AssumedWritesTest {

  private static final byte[] KEY = {1};
  private static final byte[] OTHER = {2};
  private static final byte[] ONE = {1};
  private static final byte[] TWO = {2};
  private static final long LATER = 1_000_000;

  @TempDir Path dir;
  private long index;

  private Outcome apply(CheckpointableStore store, Request request) {
    LogPosition position = new LogPosition(1, ++index);
    try (RaftBatch batch = store.openRaftBatch()) {
      Outcome outcome =
          new Interpreter(batch).interpret(position, Commands.decode(Commands.of(request))).get(0);
      batch.commit(position);
      return outcome;
    }
  }

  private CheckpointableStore open(StoreKind kind) {
    CheckpointableStore store = kind.open(dir.resolve("store"));
    apply(store, new Request.RaiseLevel(Request.ASSUMED_LEVEL));
    return store;
  }

  private static Request assuming(long startTs, Mutation assumed, byte[]... read) {
    return new Request.OnePhase(
        new TransactionRequest(
            startTs,
            List.of(Mutation.put(KEY, new byte[] {9})),
            List.of(read),
            List.of(),
            List.of(),
            List.of(),
            List.of(assumed)));
  }

  @ParameterizedTest
  @EnumSource
  void onlyTheSameValueAndExpiryWillDo(StoreKind kind) {
    List<Mutation> states =
        List.of(
            Mutation.put(KEY, ONE),
            Mutation.put(KEY, TWO),
            Mutation.put(KEY, new byte[0]),
            Mutation.put(KEY, ONE, LATER),
            Mutation.put(KEY, ONE, LATER + 1),
            Mutation.delete(KEY));
    try (CheckpointableStore store = open(kind)) {
      for (Mutation real : states) {
        for (Mutation assumed : states) {
          long startTs = store.lastCommitTs();
          apply(store, new Request.Write(List.of(real)));
          assertThat(apply(store, assuming(startTs, assumed, KEY)))
              .as("%s, assumed %s", real, assumed)
              .isInstanceOf(
                  real.equals(assumed) ? Outcome.Committed.class : Outcome.Conflict.class);
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void otherReadsExpiriesAndLocksStillCount(StoreKind kind) {
    Mutation one = Mutation.put(KEY, ONE);
    try (CheckpointableStore store = open(kind)) {
      long startTs = store.lastCommitTs();
      apply(store, new Request.Write(List.of(one, Mutation.put(OTHER, ONE))));
      assertThat(apply(store, assuming(startTs, one, KEY, OTHER)))
          .isInstanceOfSatisfying(
              Outcome.Conflict.class, conflict -> assertThat(conflict.key()).isEqualTo(OTHER));

      Mutation brief = Mutation.put(KEY, ONE, store.lastCommitTs() + 2);
      apply(store, new Request.Write(List.of(brief)));
      assertThat(apply(store, assuming(startTs, brief, KEY))).isInstanceOf(Outcome.Conflict.class);

      TransactionRequest locking =
          new TransactionRequest(
              store.lastCommitTs(), List.of(Mutation.put(OTHER, TWO)), List.of(), List.of());
      apply(store, new Request.Prepare(new TransactionId(1, 1), locking, 60_000));
      assertThat(apply(store, assuming(store.lastCommitTs(), Mutation.put(OTHER, ONE), OTHER)))
          .isInstanceOf(Outcome.Locked.class);
    }
  }

  @ParameterizedTest
  @EnumSource
  void refusesWhatCannotBeAssumed(StoreKind kind) {
    try (CheckpointableStore store = open(kind)) {
      long startTs = store.lastCommitTs();
      for (Request bad :
          List.of(
              assuming(startTs, Mutation.delete(KEY)),
              assuming(startTs, Mutation.delete(new byte[0]), new byte[0]),
              assuming(startTs, Mutation.put(KEY, ONE, Duration.ofHours(1)), KEY))) {
        assertThat(bad.level()).isEqualTo(3);
        assertThat(apply(store, bad)).isInstanceOf(Outcome.Invalid.class);
      }
      assertThat(store.getAt(KEY, store.lastCommitTs())).isNull();
    }
  }
}
