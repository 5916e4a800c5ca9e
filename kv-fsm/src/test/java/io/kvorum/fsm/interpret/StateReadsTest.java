// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.fsm.wire.TransactionState;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class StateReadsTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final long SECOND = 1000L << 16;

  @TempDir Path dir;
  private long index;

  @ParameterizedTest
  @EnumSource
  void outcomesOfASessionAreToldUntilTheyAreForgotten(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      long session = committed(apply(store, SECOND, new Request.OpenSession(5_000)));
      assertThat(StateReads.outcomeOf(store, session, 1)).isNull();
      assertThat(StateReads.outcomeOf(store, session + 1, 1))
          .isEqualTo(new Outcome.SessionUnknown());

      Outcome first = apply(store, 2 * SECOND, once(session, 1));
      assertThat(StateReads.outcomeOf(store, session, 1))
          .isEqualTo(new Outcome.Duplicate(first, new LogPosition(1, index)));
      assertThat(StateReads.outcomeOf(store, session, 2)).isNull();

      apply(store, 3 * SECOND, new Request.Once(session, 4, 3, new Request.Fence()));
      assertThat(StateReads.outcomeOf(store, session, 1))
          .isEqualTo(new Outcome.SequenceForgotten(3));
      assertThat(StateReads.outcomeOf(store, session, 3)).isNull();
      assertThat(StateReads.outcomeOf(store, session, 4))
          .isEqualTo(new Outcome.Duplicate(new Outcome.Fenced(), new LogPosition(1, index)));

      apply(store, 9 * SECOND, new Request.Clock(0));
      assertThat(StateReads.outcomeOf(store, session, 2)).isEqualTo(new Outcome.SessionUnknown());
    }
  }

  /** T2: in one group the commit makes its timestamp, so no read has to look at a lock. */
  @ParameterizedTest
  @EnumSource
  void readsAtAnAppliedTimestampDoNotChangeWhenAPreparedTransactionCommits(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      TransactionId id = new TransactionId(1, 2);
      List<Mutation> mutations = List.of(Mutation.put(KEY, KEY));
      TransactionRequest transaction = new TransactionRequest(0, mutations, List.of(), List.of());
      apply(store, 0, new Request.Prepare(id, transaction, 0));
      apply(store, 0, new Request.Clock(50));
      long readable = store.lastCommitTs();

      assertThat(StateReads.writersIn(store, KeyRange.only(KEY))).containsExactly(id);
      assertThat(StateReads.transaction(store, id))
          .containsInstanceOf(TransactionState.Prepared.class);
      assertThat(store.getAt(KEY, readable)).isNull();
      long commitTs = committed(apply(store, 0, new Request.Commit(id)));

      assertThat(commitTs).isGreaterThan(readable);
      assertThat(store.getAt(KEY, readable)).isNull();
      assertThat(store.getAt(KEY, commitTs)).isEqualTo(KEY);
      assertThat(StateReads.writersIn(store, KeyRange.only(KEY))).isEmpty();
      assertThat(StateReads.transaction(store, id))
          .contains(new TransactionState.Ended(true, commitTs, List.of()));
    }
  }

  /** A participant may be away for longer than anything else is remembered. */
  @ParameterizedTest
  @EnumSource
  void theEndOfATransactionOverGroupsIsKnownUntilItIsSettled(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      TransactionId id = TransactionId.decidedBy(7);
      List<Mutation> mutations = List.of(Mutation.put(KEY, KEY));
      TransactionRequest read = new TransactionRequest(0, List.of(), List.of(KEY), List.of());
      TransactionRequest written = new TransactionRequest(0, mutations, List.of(), List.of());
      TransactionId other = new TransactionId(1, 2);
      apply(store, 0, new Request.RaiseLevel(Request.GROUPS_LEVEL));
      assertThat(StateReads.twoPhases(store)).isEqualTo(new StateReads.TwoPhases(0, 0, 0));
      apply(store, SECOND, new Request.Prepare(id, written, 5_000, List.of(8L)));
      apply(store, SECOND, new Request.Prepare(other, read, 0)); // is refused
      assertThat(StateReads.twoPhases(store)).isEqualTo(new StateReads.TwoPhases(1, 0, 0));
      assertThat(StateReads.prepared(store)).containsExactly(id);
      assertThat(StateReads.writersIn(store, KeyRange.prefix(KEY))).containsExactly(id);
      assertThat(StateReads.writersIn(store, KeyRange.of(null, KEY))).isEmpty();
      assertThat(StateReads.unsettled(store, 9)).containsExactly(id);
      long commitTs = committed(apply(store, 2 * SECOND, new Request.Commit(id)));
      assertThat(StateReads.twoPhases(store)).isEqualTo(new StateReads.TwoPhases(0, commitTs, 0));

      for (int i = 1; i < 10; i++) {
        apply(store, i * 3600L * SECOND, new Request.Clock(0));
      }
      assertThat(StateReads.transaction(store, id))
          .contains(new TransactionState.Ended(true, commitTs, List.of(8L)));
      assertThat(apply(store, 0, new Request.Abort(id)))
          .isEqualTo(new Outcome.AlreadyCommitted(commitTs));

      apply(store, 0, new Request.Settled(id));
      assertThat(StateReads.unsettled(store, 9)).isEmpty();
      apply(store, 0, new Request.Clock(0));
      assertThat(StateReads.transaction(store, id)).isEmpty();
      apply(store, 0, new Request.Settled(id)); // once more, which does no harm
    }
  }

  @ParameterizedTest
  @EnumSource
  void theCatalogIsReplacedByWhoKnowsIt(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      assertThat(StateReads.routes(store)).isEmpty();
      apply(store, 0, new Request.Routes(0, new byte[] {1}));
      Outcome late = apply(store, 0, new Request.Routes(0, new byte[] {2}));
      assertThat(late).isInstanceOf(Outcome.Conflict.class);
      apply(store, 0, new Request.Routes(1, new byte[] {3}));
      apply(store, 0, new Request.RaiseLevel(Request.PLACEMENT_LEVEL));
      apply(store, 0, new Request.Routes(0, new byte[] {4}, true));
      assertThat(StateReads.placement(store).orElseThrow().content()).containsExactly(4);

      StateReads.Routes routes = StateReads.routes(store).orElseThrow();
      assertThat(routes.version()).isEqualTo(2);
      assertThat(routes.content()).containsExactly(3);
    }
  }

  private static Request once(long session, long sequence) {
    return new Request.Once(
        session, sequence, 0, new Request.Write(List.of(Mutation.put(KEY, KEY))));
  }

  private Outcome apply(CheckpointableStore store, long hint, Request request) {
    try (RaftBatch batch = store.openRaftBatch()) {
      Outcome outcome =
          new Interpreter(batch)
              .interpret(new LogPosition(1, ++index), new Command(hint, List.of(request)))
              .get(0);
      batch.commit(new LogPosition(1, index));
      return outcome;
    }
  }

  private static long committed(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed) outcome).commitTs();
  }
}
