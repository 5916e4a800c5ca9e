// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.fsm.wire.TransactionState;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A coordinator that decides with its prepare, and hears of many settled transactions at once. */
final class ShortCommitTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] NEW = "new".getBytes(UTF_8);
  private static final TransactionId FIRST = new TransactionId(1, 1);
  private static final TransactionId SECOND = new TransactionId(1, 2);
  private static final List<Long> PARTICIPANTS = List.of(7L);

  private final LeaseLogPlay log = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));

  @BeforeEach
  void raise() {
    log.play(new Request.RaiseLevel(Request.SHORT_COMMIT_LEVEL));
  }

  @AfterEach
  void close() {
    RecordInvariants.check(log.store);
    log.store.close();
  }

  @Test
  void itCommitsWithoutALockAndIsRememberedUntilItIsSettled() {
    Outcome outcome = log.play(deciding(FIRST));
    long ts = log.store.lastCommitTs();
    assertThat(outcome).isEqualTo(new Outcome.Committed(ts));
    assertThat(log.get(KEY)).isEqualTo(NEW);
    assertThat(StateReads.twoPhases(log.store)).isEqualTo(new StateReads.TwoPhases(0, ts, 0));
    log.play(deciding(SECOND));

    log.pass(2 * InterpreterLimits.FINISHED_MILLIS);
    assertThat(StateReads.transaction(log.store, FIRST))
        .contains(new TransactionState.Ended(true, ts, PARTICIPANTS));
    assertThat(log.play(new Request.Abort(FIRST))).isEqualTo(new Outcome.AlreadyCommitted(ts));

    log.play(new Request.Settled(List.of(FIRST, SECOND)));
    assertThat(StateReads.unsettled(log.store, 9)).isEmpty();
  }

  @Test
  void itIsRefusedLikeAnyPrepare() {
    Request stale = deciding(FIRST);
    log.play(new Request.Write(List.of(Mutation.put(KEY, KEY))));
    assertThat(log.play(stale)).isInstanceOf(Outcome.Conflict.class);

    log.play(new Request.Prepare(SECOND, part(), 0));
    assertThat(log.play(deciding(FIRST))).isEqualTo(new Outcome.Locked(KEY, SECOND));
    log.play(new Request.Abort(SECOND));
    assertThat(log.play(deciding(SECOND))).isInstanceOf(Outcome.AlreadyAborted.class);
    assertThat(log.get(KEY)).isEqualTo(KEY);
  }

  @Test
  void itAbortsFromItsTimeOn() {
    Request late = deciding(FIRST);
    log.millis += 1_000;

    assertThat(log.play(late)).isInstanceOf(Outcome.Aborted.class);
    assertThat(log.play(deciding(FIRST))).isInstanceOf(Outcome.AlreadyAborted.class);
    assertThat(log.get(KEY)).isNull();
  }

  @Test
  void aPartOnTopOfAnAssumedWriteLivesAsLongAsThatWrite() {
    TransactionRequest before = part();
    Mutation assumed = Mutation.put(KEY, KEY, LogTime.ofMillis(log.millis + 5_000));
    log.play(new Request.Write(List.of(assumed)));

    assertThat(
            log.play(
                new Request.Prepare(
                    FIRST,
                    new TransactionRequest(
                        before.startTs(),
                        before.mutations(),
                        List.of(KEY),
                        before.readRanges(),
                        List.of(),
                        before.updates(),
                        List.of(assumed)),
                    0)))
        .isEqualTo(new Outcome.Prepared(log.store.lastCommitTs(), 4_000));
  }

  @Test
  void bothNeedLevelThreeAndTheirOwnForm() {
    assertThat(deciding(FIRST).level()).isEqualTo(3);
    assertThat(new Request.Settled(List.of(FIRST, SECOND)).level()).isEqualTo(3);
    assertThat(new Request.Settled(FIRST).level()).isEqualTo(2);
    for (Request bad :
        List.of(
            new Request.Prepare(FIRST, part(), 0, List.of(), 1), new Request.Settled(List.of()))) {
      assertThatThrownBy(() -> Commands.decode(Commands.of(bad)))
          .isInstanceOf(MalformedCommandException.class);
    }
  }

  private Request deciding(TransactionId id) {
    return new Request.Prepare(
        id, part(), 10_000, PARTICIPANTS, LogTime.ofMillis(log.millis + 1_000));
  }

  private TransactionRequest part() {
    return new TransactionRequest(
        log.store.lastCommitTs(), List.of(Mutation.put(KEY, NEW)), List.of(KEY), List.of());
  }
}
