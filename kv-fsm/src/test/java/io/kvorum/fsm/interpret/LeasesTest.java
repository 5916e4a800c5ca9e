// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static io.kvorum.fsm.interpret.LeaseLogPlay.LIFE_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.LeaseReply.Status;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.lock.StepResult.Kind;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.interpret.LeaseLogPlay.Owner;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.HandOver.Step;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the package specifies of leases, an example for each sentence. */
final class LeasesTest {

  private static final UUID A = new UUID(1, 1);
  private static final UUID B = new UUID(1, 2);
  private static final UUID C = new UUID(1, 3);
  private static final byte[] SEAT = new SeatKey("l", 0).encode();
  private static final byte[] KEY = "services/a".getBytes(UTF_8);
  private static final byte[] UP = "up".getBytes(UTF_8);
  private static final TransactionId GUARDED = new TransactionId(5, 5);

  private final LeaseLogPlay log = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));
  private final Owner ann = log.new Owner(1);
  private final Owner bob = log.new Owner(2);

  @AfterEach
  void close() {
    log.store.close();
  }

  private static LeaseStep acquire(UUID claim) {
    return new LeaseStep.Acquire(claim, "l", 1, "", true, 0);
  }

  private static LeaseStep release(UUID claim) {
    return new LeaseStep.Release(claim, "l", 1, 0);
  }

  private static LeaseStep announce(UUID entry) {
    return new LeaseStep.Announce(entry, KEY, UP, true);
  }

  private static Kind kind(LeaseReply reply) {
    return reply.results().get(0).kind();
  }

  private void write(Mutation mutation) {
    assertThat(log.play(new Request.Write(List.of(mutation))))
        .isInstanceOf(Outcome.Committed.class);
  }

  private void prepareGuardedWrite() {
    TransactionRequest guarded =
        new TransactionRequest(log.store.lastCommitTs(), List.of(), List.of(SEAT), List.of());
    assertThat(log.play(new Request.Prepare(GUARDED, guarded, 0, List.of())))
        .isInstanceOf(Outcome.Prepared.class);
  }

  @Test
  void aReleaseHandsOverInItsCommitAndTellsUntilThatIsAcknowledged() {
    long first = ann.send(acquire(A)).results().get(0).timestamp();
    assertThat(kind(bob.send(acquire(B), acquire(C)))).isEqualTo(Kind.WAITING);
    long released = ann.send(release(A)).commitTs();

    assertThat(log.holder("l", 0)).isEqualTo(B);
    assertThat(released).isGreaterThan(first);
    long known = bob.acknowledged;
    assertThat(bob.send().notices()).containsExactly(StepResult.held(B, 0, released));
    bob.acknowledged = known; // that reply was lost
    assertThat(bob.send().notices()).containsExactly(StepResult.held(B, 0, released));
    assertThat(bob.send().notices()).isEmpty();
  }

  @Test
  void aLeapOfTheLogTakesNoTimeFromALease() {
    assertThat(kind(ann.send(acquire(A)))).isEqualTo(Kind.HELD);
    log.pass(LIFE_MILLIS / 2);
    long ahead = LogTime.ofMillis(log.millis + 3_600_000);

    for (int i = 0; i < 2; i++) { // the second one finds the log there
      assertThat(log.play(new Request.Clock(ahead, Request.Clock.Kind.LEAP)))
          .isEqualTo(new Outcome.Committed(ahead));
    }

    log.pass(3_600_000 + LIFE_MILLIS / 2 - 1);
    assertThat(log.holder("l", 0)).isEqualTo(A);
    log.pass(2);
    assertThat(log.holder("l", 0)).isNull();
  }

  /** Its hint is the timestamp that it follows, which may be from before the election. */
  @Test
  void aClockThatFollowsDoesNotBeginTheGraceOfATerm() {
    assertThat(kind(ann.send(acquire(A)))).isEqualTo(Kind.HELD);
    log.term++;
    log.millis++;
    var _ = log.play(new Request.Clock(LogTime.ofMillis(log.millis), Request.Clock.Kind.FOLLOW));

    log.pass(2 * LIFE_MILLIS);

    assertThat(log.holder("l", 0)).isEqualTo(A);
  }

  @Test
  void aRenewalWritesNoKeyAndIsNoConflictForAGuard() {
    long token = ann.send(acquire(A), announce(B)).commitTs();
    for (int i = 0; i < 5; i++) {
      log.pass(LIFE_MILLIS - 1);
      assertThat(ann.send().status()).isEqualTo(Status.APPLIED);
    }
    assertThat(log.store.latestCommitTs(SEAT)).hasValue(token);
    assertThat(log.store.latestCommitTs(KEY)).hasValue(token);
    TransactionRequest guarded =
        new TransactionRequest(token, List.of(Mutation.put(UP, UP)), List.of(SEAT), List.of());
    assertThat(log.play(new Request.OnePhase(guarded))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void aLateBatchTakesNoLockAgain() {
    LeaseBatch late = ann.next(false, acquire(A));
    ann.send(late);
    ann.send(release(A));
    assertThat(ann.send(late).status()).isEqualTo(Status.STALE);
    assertThat(log.holder("l", 0)).isNull();
  }

  @Test
  void aLeaseThatARestoreHasSetBackIsNotRenewed() {
    ann.send(acquire(A));
    ann.acknowledged = ++ann.sequence; // a batch that this log has never had
    assertThat(ann.send().status()).isEqualTo(Status.ENDED);
  }

  @Test
  void aNoticeOutlastsAStepWhoseReplyMayBeLost() {
    ann.send(acquire(A));
    write(Mutation.delete(SEAT));
    long known = ann.acknowledged;
    assertThat(kind(ann.send(new LeaseStep.Keep(A, "l", 1, 0)))).isEqualTo(Kind.LOST);
    ann.acknowledged = known;
    assertThat(ann.send().notices()).containsExactly(StepResult.of(A, Kind.DETACHED));
  }

  @Test
  void theEndOfALeaseFreesEverythingInOneCommitAndSkipsItsOwnTickets() {
    ann.send(acquire(A), acquire(B), announce(new UUID(1, 9)));
    log.pass(LIFE_MILLIS - 1);
    bob.send(acquire(C));
    assertThat(log.holder("l", 0)).isEqualTo(A);
    log.pass(2);

    assertThat(log.holder("l", 0)).isEqualTo(C);
    assertThat(log.get(KEY)).isNull();
    assertThat(log.store.latestCommitTs(KEY)).isEqualTo(log.store.latestCommitTs(SEAT));
    assertThat(log.expired).containsExactly(new ExpiredLease("n1", LIFE_MILLIS, 3));
    assertThat(ann.send().status()).isEqualTo(Status.ENDED);
  }

  @Test
  void aClosedLeaseLeavesNoRecord() {
    ann.send(acquire(A), acquire(B), announce(C));
    ann.send(ann.next(true));
    for (byte space : new byte[] {RecordKeys.LEASE, RecordKeys.ATTACHMENT, RecordKeys.DUE}) {
      assertThat(log.records(space)).isEmpty();
    }
    assertThat(log.store.scanAt(KeyRange.all(), 10, log.store.lastCommitTs())).isEmpty();
    assertThat(log.expired).isEmpty();
  }

  @Test
  void timeWithoutALeaderEndsOnlyTheLeasesThatDoNotComeBack() {
    ann.send(announce(A));
    bob.send(acquire(B));
    log.term++;
    log.pass(10 * LIFE_MILLIS);
    log.pass(InterpreterLimits.LEASE_GRACE_MILLIS - 1);
    assertThat(ann.send().status()).isEqualTo(Status.APPLIED);
    assertThat(log.holder("l", 0)).isEqualTo(B);

    log.pass(2);
    assertThat(log.get(KEY)).isEqualTo(UP);
    assertThat(log.holder("l", 0)).isNull();
  }

  @Test
  void aLaterWriteOfAnAnnouncedKeyOutlivesTheLease() {
    ann.send(announce(A));
    bob.send(announce(B));
    ann.send(ann.next(true));
    assertThat(log.get(KEY)).as("of the successor").isEqualTo(UP);
    write(Mutation.put(KEY, UP));
    bob.send(bob.next(true));
    assertThat(log.get(KEY)).as("of a plain put").isEqualTo(UP);
  }

  @Test
  void aDeletedSeatIsToldToItsHolderAndGoesToTheQueue() {
    ann.send(acquire(A));
    bob.send(acquire(B));
    write(Mutation.delete(SEAT));
    assertThat(kind(ann.send(acquire(C)))).as("a newcomer").isEqualTo(Kind.WAITING);
    assertThat(log.holder("l", 0)).isEqualTo(B);

    log.play(new Request.DeletePrefix(new byte[0], null));
    assertThat(bob.send().notices()).containsExactly(StepResult.of(B, Kind.DETACHED));
    assertThat(kind(bob.send(new LeaseStep.Keep(B, "l", 1, 0)))).isEqualTo(Kind.LOST);
  }

  @Test
  void aSeatOfATransactionIsTakenUntilItExpires() {
    write(Mutation.put(SEAT, new Seat(A, "", 0).encode(), Duration.ofSeconds(5)));
    assertThat(kind(bob.send(acquire(B)))).isEqualTo(Kind.WAITING);
    log.pass(4_000);
    assertThat(log.holder("l", 0)).isEqualTo(A);
    log.pass(1_001);
    assertThat(log.holder("l", 0)).isEqualTo(B);
    assertThat(log.records(RecordKeys.UNSETTLED_LOCK)).isEmpty();
  }

  @Test
  void aSeatThatAPreparedTransactionHasReadStaysUntilThatEnds() {
    ann.send(acquire(A), announce(C));
    prepareGuardedWrite();
    assertThat(kind(ann.send(release(A)))).isEqualTo(Kind.LOCKED);
    log.pass(LIFE_MILLIS - 1);
    bob.send(acquire(B));
    log.pass(2);
    assertThat(log.holder("l", 0)).isEqualTo(A);
    assertThat(log.get(KEY)).as("what is not locked").isNull();
    assertThat(ann.send().status()).isEqualTo(Status.ENDED);

    log.play(new Request.Commit(GUARDED));
    log.pass(LockGrants.POLL_MILLIS + 1);
    assertThat(log.holder("l", 0)).isEqualTo(B);
  }

  @Test
  void keysThatAreGivenAwayGetAnExpiryAndKeepTheirPlaceWhenAttachedAgain() {
    KeyRange seats = KeyRange.of(LockKeys.SEATS.start(), null);
    log.play(new Request.HandOver(Step.HOLD, List.of(KeyRange.all()), 0, 0));
    ann.send(acquire(A), announce(new UUID(1, 9)));
    long since = bob.send(acquire(C)).results().get(0).timestamp();
    log.play(new Request.HandOver(Step.CLOSE, List.of(seats), 1, 0));
    assertThat(kind(bob.send(acquire(B)))).isEqualTo(Kind.DETACHED);
    assertThat(log.play(new Request.HandOver(Step.GIVE, List.of(seats), 1, 0)))
        .isInstanceOf(Outcome.Committed.class);
    assertThat(log.records(RecordKeys.ATTACHMENT)).isEmpty();
    assertThat(ann.send().notices()).hasSize(2).allMatch(one -> one.kind() == Kind.DETACHED);

    log.play(new Request.HandOver(Step.REOPEN, List.of(seats), 1, 0));
    bob.send(acquire(B), new LeaseStep.Acquire(C, "l", 1, "", true, since));
    assertThat(kind(ann.send(new LeaseStep.Keep(A, "l", 1, 0)))).isEqualTo(Kind.HELD);
    for (int i = 0; i < 2; i++) {
      log.pass(LIFE_MILLIS - 1);
      ann.send();
      bob.send();
    }
    assertThat(log.get(KEY)).as("it was not attached again").isNull();
    assertThat(log.holder("l", 0)).isEqualTo(A);
    ann.send(release(A));
    assertThat(log.holder("l", 0)).isEqualTo(C);
  }

  @Test
  void badStepsAreRefusedAloneAndChangeNothing() {
    ann.send(acquire(A));
    LeaseReply reply =
        bob.send(
            new LeaseStep.Acquire(B, "l", 2, "", true, 0),
            new LeaseStep.Acquire(B, "m", 0, "", true, 0),
            new LeaseStep.Acquire(B, "m".repeat(70_000), 1, "", true, 0),
            new LeaseStep.Acquire(LockKeys.NO_OWNER, "m", 1, "", true, 0),
            new LeaseStep.Keep(B, "l", 1, 1),
            new LeaseStep.Announce(B, new byte[0], UP, true),
            new LeaseStep.Announce(B, SEAT, UP, true));
    assertThat(reply.results()).hasSize(7).allMatch(result -> result.kind() == Kind.INVALID);
    assertThat(reply.results().get(0).why()).contains("in use with 1 permits, not 2");
    assertThat(log.records(RecordKeys.ATTACHMENT)).hasSize(1);
    assertThat(log.play(new Request.Lease(new LeaseBatch(B, 1, 0, 0, "", List.of(), false))))
        .isInstanceOf(Outcome.Invalid.class);
  }
}
