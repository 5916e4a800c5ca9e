// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the package specifies of reservations, an example for each sentence. */
final class ReservationsTest {

  private static final Priority OLD = new Priority(10, true);
  private static final Priority YOUNG = new Priority(20, false);
  private static final Priority OLDER = new Priority(5, false);

  private final LeaseLogPlay log = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));
  private final ReservationBypass bypass = new ReservationBypass();
  private long ids;

  @BeforeEach
  void route() {
    log.play(new Request.RaiseLevel(Request.PRIORITY_LEVEL));
    log.play(new Request.HandOver(Request.HandOver.Step.HOLD, List.of(KeyRange.all()), 0, 0));
  }

  @AfterEach
  void close() {
    log.store.close();
  }

  @Test
  void aWaitingWriteKeepsNewReadersOutUntilItHasPassed() {
    TransactionId reader = hold(reading("k"));
    assertThat(put("k")).isEqualTo(new Outcome.Locked(bytes("k"), reader));

    assertReserved(prepare(reading("k").with(OLDER)), 0);
    assertReserved(prepare(scanning("a", "z")), 0);
    log.play(new Request.Commit(reader));
    assertReserved(prepare(writing("k")), 0);
    assertThat(prepare(reading("other"))).isInstanceOf(Outcome.Prepared.class);
    assertThat(commit(writing("k"))).as("it takes no lock").isInstanceOf(Outcome.Committed.class);

    assertThat(put("k")).isInstanceOf(Outcome.Committed.class);
    assertThat(log.records(RecordKeys.RESERVATIONS)).isEmpty();
    assertThat(prepare(reading("k"))).isInstanceOf(Outcome.Prepared.class);
  }

  @Test
  void aWaitingPrefixDeleteReservesItsPrefix() {
    Request delete = new Request.DeletePrefix(bytes("p/"), null);
    TransactionId reader = hold(reading("p/1"));
    assertThat(log.play(delete)).isInstanceOf(Outcome.Locked.class);
    log.play(new Request.Abort(reader));

    assertReserved(prepare(reading("p/2")), 0);
    assertThat(log.play(delete)).isInstanceOf(Outcome.Committed.class);
    assertThat(prepare(reading("p/2"))).isInstanceOf(Outcome.Prepared.class);
  }

  @Test
  void theGuardedWritesOfAnExpiredLeaseCannotKeepItsSeat() {
    UUID claim = new UUID(1, 1);
    log.new Owner(1).send(new LeaseStep.Acquire(claim, "l", 1, "", true, 0));
    List<byte[]> seat = List.of(new SeatKey("l", 0).encode());
    log.pass(LeaseLogPlay.LIFE_MILLIS - 1);
    TransactionId first = hold(request(List.of(), seat, List.of()));
    log.pass(2);
    assertThat(log.holder("l", 0)).isEqualTo(claim);

    assertReserved(prepare(request(List.of(), seat, List.of())), 0);
    log.play(new Request.Commit(first));
    log.pass(LockGrants.POLL_MILLIS + 1);
    assertThat(log.holder("l", 0)).isNull();
    assertThat(log.records(RecordKeys.RESERVATIONS)).isEmpty();
  }

  @Test
  void nothingIsReservedBehindALockThatIsStuck() {
    hold(reading("k"));
    log.pass(InterpreterLimits.STUCK_MILLIS + 1);

    assertThat(put("k")).isInstanceOf(Outcome.Locked.class);
    assertThat(prepare(reading("k"))).isInstanceOf(Outcome.Prepared.class);
  }

  @Test
  void aTransactionKeepsItsKeysFromYoungerOnesOnly() {
    TransactionRequest old =
        request(puts("w"), List.of(bytes("r")), List.of(KeyRange.prefix(bytes("s/")))).with(OLD);
    put("r");
    assertThat(commit(old)).isInstanceOf(Outcome.Conflict.class);

    for (String key : List.of("w", "r", "s/1")) {
      assertReserved(commit(writing(key).with(YOUNG)), OLD.since());
      assertReserved(prepare(writing(key)), OLD.since());
      assertThat(commit(writing(key).with(OLDER))).isInstanceOf(Outcome.Committed.class);
      assertThat(put(key)).isInstanceOf(Outcome.Committed.class);
    }
    assertReserved(prepare(reading("w").with(YOUNG)), OLD.since());
    assertThat(commit(request(puts("x"), List.of(bytes("w")), List.of())))
        .isInstanceOf(Outcome.Committed.class);
    assertThat(prepare(reading("r").with(YOUNG))).isInstanceOf(Outcome.Prepared.class);

    assertThat(commit(old.startingAt(log.store.lastCommitTs())))
        .isInstanceOf(Outcome.Committed.class);
    assertThat(log.records(RecordKeys.RESERVATIONS)).isEmpty();
  }

  @Test
  void itOutlastsAnAbortedRunAndEndsWithTheCommit() {
    log.play(new Request.Abort(hold(writing("k").with(OLD))));
    assertReserved(commit(writing("k").with(YOUNG)), OLD.since());

    log.play(new Request.Commit(hold(writing("k").with(OLD))));
    assertThat(commit(writing("k").with(YOUNG))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void itEndsWhenItsCallGivesUp() {
    log.play(new Request.Abort(hold(writing("k").with(OLD))));
    log.play(new Request.Abort(Priority.reservationOf(OLD.since())));

    assertThat(log.records(RecordKeys.RESERVATIONS)).isEmpty();
  }

  @Test
  void itEndsByItselfAlsoWhileTheTimeOfTheLogStandsStill() {
    log.millis -= 60_000;
    log.play(new Request.Abort(hold(writing("k").with(OLD))));

    log.pass(InterpreterLimits.RESERVATION_MILLIS - 1);
    assertReserved(commit(writing("k")), OLD.since());
    log.pass(1);
    assertThat(commit(writing("k"))).isInstanceOf(Outcome.Committed.class);
    assertThat(log.records(RecordKeys.RESERVATIONS)).isEmpty();
  }

  @Test
  void ofTooManyKeysItHasThoseThatItWasRefusedFor() {
    String[] keys = IntStream.range(100, 200).mapToObj(i -> "k" + i).toArray(String[]::new);
    for (String lost : List.of("k198", "k199")) {
      TransactionRequest large = writing(keys).with(OLD);
      put(lost);
      assertThat(commit(large)).isInstanceOf(Outcome.Conflict.class);
    }

    assertReserved(commit(writing("k198")), OLD.since());
    assertReserved(commit(writing("k199")), OLD.since());
    assertThat(commit(writing("k197"))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void theRecordStaysShortAndKeepsTheOldest() {
    String tail = "x".repeat(10_000);
    for (int since = InterpreterLimits.RESERVATIONS + 1; since >= 1; since--) {
      log.play(new Request.Abort(hold(writing(since + tail).with(new Priority(since, true)))));
    }

    assertThat(log.records(RecordKeys.RESERVATIONS).get(0).value().length).isLessThan(20_000);
    assertReserved(commit(writing(1 + tail)), 1);
    assertThat(commit(writing((InterpreterLimits.RESERVATIONS + 1) + tail)))
        .isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void fromLevelFourItCoversAnyNumberOfKeys() {
    log.play(new Request.RaiseLevel(Request.FULL_RESERVATION_LEVEL));
    String[] keys =
        IntStream.range(100, 300).mapToObj(i -> (i < 200 ? "a" : "z") + i).toArray(String[]::new);
    lose(writing(keys), "a100");
    Stream.of(keys).forEach(key -> assertReserved(commit(writing(key)), OLD.since()));
    assertThat(commit(writing("m"))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void fromLevelFourItGrowsWhenTheConflictMoves() {
    log.play(new Request.RaiseLevel(Request.FULL_RESERVATION_LEVEL));
    lose(writing("job/1"), "job/1");
    lose(writing("job/1"), "job/1");
    assertThat(commit(writing("job/3"))).isInstanceOf(Outcome.Committed.class);
    lose(writing("job/2"), "job/2");
    assertReserved(commit(writing("job/3")), OLD.since());
    assertThat(commit(writing("jobs"))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void fromLevelFourItOutlastsASlowRunUpToALimit() {
    log.play(new Request.RaiseLevel(Request.FULL_RESERVATION_LEVEL));
    TransactionRequest slow = writing("k");
    log.pass(60_000);
    lose(slow, "k");
    log.pass(InterpreterLimits.MAX_RESERVATION_MILLIS - 1);
    assertReserved(commit(writing("k")), OLD.since());
    log.pass(1);
    assertThat(commit(writing("k"))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void aGroupWithoutHoldingsReservesAndTakesManyRangesOnlyFromLevelFour() {
    LeaseLogPlay alone = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));
    try (var store = alone.store) {
      for (int level = 3; level <= 4; level++) {
        alone.play(new Request.RaiseLevel(level));
        TransactionRequest late = writing("k").startingAt(store.lastCommitTs()).with(OLD);
        alone.play(new Request.Write(puts("k")));
        assertThat(alone.play(new Request.OnePhase(late))).isInstanceOf(Outcome.Conflict.class);
        assertThat(alone.records(RecordKeys.RESERVATIONS)).hasSize(level - 3);

        List<KeyRange> many =
            Collections.nCopies(InterpreterLimits.MANY_READ_RANGES, KeyRange.all());
        assertThat(
                alone.play(
                    new Request.OnePhase(
                        request(puts("x"), List.of(), many).startingAt(store.lastCommitTs()))))
            .isInstanceOf(level == 3 ? Outcome.Invalid.class : Outcome.Committed.class);
      }
    }
  }

  @Test
  void theLeaderLetsTransactionsPassBetweenTheKeysOfAJoinedRange() {
    String[] keys = reserveScattered();
    assertReserved(commit(writing("k1505")), OLD.since()); // as a leader of 0.5 proposes it
    for (String key : keys) {
      assertReserved(viaLeader(writing(key)), OLD.since());
      assertThat(viaLeader(writing(key + "x").with(YOUNG))).isInstanceOf(Outcome.Committed.class);
    }
    assertReserved(viaLeader(writing("k1505", "k1510")), OLD.since());
    assertReserved(prepareViaLeader(reading("k1500")), OLD.since());
    assertReserved(prepareViaLeader(scanning("k1501", "k1511")), OLD.since());
    assertThat(prepareViaLeader(scanning("k1501", "k1510"))).isInstanceOf(Outcome.Prepared.class);
  }

  @Test
  void theLeaderTellsLongKeysWithOnePrefixApart() {
    String prefix = "x".repeat(InterpreterLimits.RESERVED_KEY_BYTES);
    loseViaLeader(writing(prefix + 1).with(OLD), prefix + 1);
    assertReserved(viaLeader(writing(prefix + 1)), OLD.since());
    assertThat(viaLeader(writing(prefix + 2))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void aBystanderOfOneReservationStillWaitsForAnother() {
    reserveScattered();
    Priority other = new Priority(15, true);
    loseViaLeader(writing("job/1").with(other), "job/1");
    assertReserved(viaLeader(writing("job/1").with(YOUNG)), other.since());
    loseViaLeader(writing("job/2").with(other), "job/2");
    assertReserved(viaLeader(writing("job/3")), other.since());
    assertThat(viaLeader(writing("k1505"))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void theLeaderChangesNoCommandAfterTheReservationHasEnded() {
    Request bystander = new Request.OnePhase(writing("k1505"));
    reserveScattered();
    assertThat(proposed(bystander)).isNotEqualTo(bystander);
    log.play(proposed(new Request.Abort(Priority.reservationOf(OLD.since()))));
    assertThat(proposed(bystander)).isSameAs(bystander);
    reserveScattered();
    log.pass(InterpreterLimits.RESERVATION_MILLIS);
    assertThat(proposed(bystander)).isSameAs(bystander);
  }

  private String[] reserveScattered() {
    log.play(new Request.RaiseLevel(Request.FULL_RESERVATION_LEVEL));
    String[] keys = IntStream.range(100, 200).mapToObj(i -> "k" + 10 * i).toArray(String[]::new);
    loseViaLeader(writing(keys).with(OLD), keys[0]);
    return keys;
  }

  private void loseViaLeader(TransactionRequest run, String key) {
    put(key);
    assertThat(viaLeader(run)).isInstanceOf(Outcome.Conflict.class);
  }

  private Outcome viaLeader(TransactionRequest transaction) {
    return log.play(proposed(new Request.OnePhase(transaction)));
  }

  private Outcome prepareViaLeader(TransactionRequest part) {
    return log.play(proposed(new Request.Prepare(new TransactionId(1, ++ids), part, 0)));
  }

  private Request proposed(Request request) {
    List<Request> raised =
        bypass.rewrite(
            new Command(0, List.of(new Request.Once(1, 1, 0, request))),
            LogTime.ofMillis(log.millis));
    return raised == null
        ? request
        : ((Request.Once) Commands.decode(Commands.of(raised)).requests().get(0)).request();
  }

  private void lose(TransactionRequest run, String key) {
    put(key);
    assertThat(commit(run.with(OLD))).isInstanceOf(Outcome.Conflict.class);
  }

  @Test
  void belowItsLevelAGroupKeepsNone() {
    LeaseLogPlay old = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));
    try (var store = old.store) {
      old.play(new Request.RaiseLevel(Request.GROUPS_LEVEL));
      old.play(new Request.HandOver(Request.HandOver.Step.HOLD, List.of(KeyRange.all()), 0, 0));
      old.play(
          new Request.Prepare(
              new TransactionId(1, 1), reading("k").startingAt(store.lastCommitTs()), 0));

      assertThat(old.play(new Request.Write(puts("k")))).isInstanceOf(Outcome.Locked.class);
      assertThat(old.records(RecordKeys.RESERVATIONS)).isEmpty();
    }
    assertThat(new Request.OnePhase(writing("k").with(YOUNG)).level()).isEqualTo(3);
  }

  @Test
  void aReservationWithoutAnAgeIsMalformed() {
    for (Priority bad : List.of(new Priority(0, true), new Priority(-1, false))) {
      assertThatThrownBy(
              () -> Commands.decode(Commands.of(new Request.OnePhase(writing("k").with(bad)))))
          .isInstanceOf(MalformedCommandException.class);
    }
  }

  private static void assertReserved(Outcome outcome, long since) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.Locked.class,
            locked -> assertThat(locked.holder()).isEqualTo(Priority.reservationOf(since)));
  }

  private TransactionId hold(TransactionRequest part) {
    assertThat(prepare(part)).isInstanceOf(Outcome.Prepared.class);
    return new TransactionId(1, ids);
  }

  private Outcome prepare(TransactionRequest part) {
    return log.play(new Request.Prepare(new TransactionId(1, ++ids), part, 0));
  }

  private Outcome commit(TransactionRequest transaction) {
    return log.play(new Request.OnePhase(transaction));
  }

  private Outcome put(String key) {
    return log.play(new Request.Write(puts(key)));
  }

  private TransactionRequest reading(String key) {
    return request(List.of(), List.of(bytes(key)), List.of());
  }

  private TransactionRequest scanning(String from, String to) {
    return request(List.of(), List.of(), List.of(KeyRange.of(bytes(from), bytes(to))));
  }

  private TransactionRequest writing(String... keys) {
    return request(puts(keys), List.of(), List.of());
  }

  private TransactionRequest request(
      List<Mutation> writes, List<byte[]> keys, List<KeyRange> ranges) {
    return new TransactionRequest(log.store.lastCommitTs(), writes, keys, ranges);
  }

  private static List<Mutation> puts(String... keys) {
    return Stream.of(keys).map(key -> Mutation.put(bytes(key), bytes("v"))).toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
