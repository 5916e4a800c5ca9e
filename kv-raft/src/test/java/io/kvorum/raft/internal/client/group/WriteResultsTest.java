// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RequestOutcome;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.TransactionId;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What a caller is told who asks for the outcome of a write. */
final class WriteResultsTest {

  private static final LogPosition POSITION = new LogPosition(3, 14);
  private static final byte[] KEY = {1};

  @Test
  void aCommitIsTold() {
    assertThat(outcomeOf(new Outcome.Committed(7)))
        .isEqualTo(new RequestOutcome.Committed(new Commit(7, POSITION)));
  }

  /** All ends of writes and decisions that say that nothing has happened, and never will. */
  static Stream<Outcome> without() {
    return Stream.of(
        new Outcome.Fenced(),
        new Outcome.Aborted(7),
        new Outcome.AlreadyAborted(),
        new Outcome.NotPrepared(),
        new Outcome.NotHeld(KEY),
        new Outcome.UploadUnknown(),
        new Outcome.UploadsOpen(1));
  }

  @ParameterizedTest
  @MethodSource("without")
  void whatWasNotCarriedOutWasNeverApplied(Outcome outcome) {
    assertThat(outcomeOf(outcome)).isEqualTo(new RequestOutcome.NeverApplied());
  }

  static Stream<Outcome> refusals() {
    return Stream.of(
        new Outcome.Conflict(ConflictKind.READ, KEY),
        new Outcome.Locked(KEY, new TransactionId(1, 2)),
        new Outcome.Invalid("too long"),
        new Outcome.StartTooOld(7));
  }

  @ParameterizedTest
  @MethodSource("refusals")
  void aRefusalIsToldWithItsReason(Outcome outcome) {
    assertThat(outcomeOf(outcome)).isInstanceOf(RequestOutcome.Refused.class);
  }

  private static RequestOutcome outcomeOf(Outcome outcome) {
    return WriteResults.ofFirst(new Outcome.Duplicate(outcome, POSITION));
  }
}
