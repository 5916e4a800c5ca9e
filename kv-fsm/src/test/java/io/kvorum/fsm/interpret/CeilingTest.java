// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.Clock.Kind;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the package specifies of the ceiling of closed timestamps. */
final class CeilingTest {

  private static final byte[] KEY = {'k'};
  private static final Request WRITE = new Request.Write(List.of(Mutation.put(KEY, KEY)));

  private final LeaseLogPlay log = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));
  private final long ceiling = LogTime.ofMillis(log.millis + Ceiling.AHEAD_MILLIS);

  @BeforeEach
  void setCeiling() {
    var _ = log.play(new Request.Clock(0, Kind.CEILING));
    log.millis++;
  }

  @AfterEach
  void close() {
    log.store.close();
  }

  @Test
  void itsLeaderCommitsBelowItAndEachLaterOneAbove() {
    assertThat(log.play(WRITE)).isEqualTo(new Outcome.Committed(LogTime.ofMillis(log.millis)));
    assertThat(StateReads.ceiling(log.store)).isEqualTo(new Ceiling(ceiling, log.term));

    log.term++;

    assertThat(log.play(WRITE)).isEqualTo(new Outcome.Committed(ceiling + 1));
  }

  @Test
  void aPlainClockEndsIt() {
    log.pass(1);
    log.term++;
    log.millis++;

    assertThat(log.play(WRITE)).isEqualTo(new Outcome.Committed(LogTime.ofMillis(log.millis)));
  }

  @Test
  void aClockThatFollowsNeitherLeapsToItNorEndsIt() {
    log.term++;
    long followed = LogTime.ofMillis(log.millis);

    assertThat(log.play(new Request.Clock(followed, Kind.FOLLOW)))
        .isEqualTo(new Outcome.Committed(followed));
    assertThat(log.play(WRITE)).isEqualTo(new Outcome.Committed(ceiling + 1));
  }

  /** A restore must leave out all that came after its moment. */
  @Test
  void aCommandOfNoLeaderStaysBelowIt() {
    long moment = LogTime.ofMillis(log.millis);
    log.term++;
    log.millis = 0;

    assertThat(log.play(new Request.Clock(moment))).isEqualTo(new Outcome.Committed(moment));
  }

  /** Replicas put the same entries into batches of their own. */
  @Test
  void theTotalsKeepNothingOfALeaseThatHasEndedInTheSameBatch() {
    byte[] before = log.store.getRecord(RecordKeys.totals());
    try (RaftBatch batch = log.store.openRaftBatch()) {
      Totals totals = new Totals(batch);
      totals.addLease(7);
      totals.term(8, 9);
      totals.removeLease();

      assertThat(batch.getRecord(RecordKeys.totals())).isEqualTo(before);
    }
  }
}
