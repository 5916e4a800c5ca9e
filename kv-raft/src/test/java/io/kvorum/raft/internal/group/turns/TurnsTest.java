// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Mutation;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.Turns.Turn;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.PeerRequest.Turn.Step;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Two processes and their leader, on a clock that the test moves. A key is one letter. */
final class TurnsTest {

  private static final Duration LONGEST = Duration.ofNanos(Turns.MAX_NANOS);
  private static final Standing LOST_ONCE = Standing.FRESH.afterLoss(0, false, false);
  private static final Standing TURNED_AWAY = Standing.FRESH.afterLoss(0, true, false);
  private static final Standing OVER_GROUPS = Standing.FRESH.afterLoss(0, false, true);
  private static final Standing STARVING = Standing.FRESH.afterLoss(100_000_000, false, false);

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final Claims leader = new Claims(new HotKeys(clock), scheduler);
  private final List<PeerRequest.Turn> asked = new ArrayList<>();
  private final Turns one = process(1);
  private final Turns two = process(2);

  private Turns process(long id) {
    return new Turns(() -> id, () -> this::ask, scheduler);
  }

  private CompletableFuture<?> ask(PeerRequest.Turn request) {
    asked.add(request);
    return leader.answer(request, Owner.PROCESS);
  }

  private static List<ByteString> keys(String letters) {
    return Stream.of(letters.split("", -1))
        .filter(letter -> !letter.isEmpty())
        .map(ByteString::copyFromUtf8)
        .toList();
  }

  private Turn join(Turns at, String keys, Standing standing) {
    return join(at, keys, standing, 60);
  }

  private Turn join(Turns at, String keys, Standing standing, int seconds) {
    return at.join(keys(keys), standing, scheduler.deadline(Duration.ofSeconds(seconds)), null);
  }

  private boolean leaderKeepsOut(long process, String key) {
    Mutation write = Mutation.delete(keys(key).get(0).toByteArray());
    var id = new PendingRequest.RequestName(PendingRequest.Kind.ONE_PHASE, 1, 1);
    var transaction = new TransactionRequest(1, List.of(write), List.of(), List.of());
    return leader.keptFrom(process, new PendingRequest(id, transaction)) != null;
  }

  @Test
  void aCallWaitsForEarlierOnesOnAllItsKeysAndNothingIsLeftBehind() {
    Turn ab = join(one, "ab", LOST_ONCE);
    Turn bc = join(one, "bc", LOST_ONCE);
    Turn cd = join(one, "cd", LOST_ONCE);
    Turn ef = join(one, "ef", LOST_ONCE);
    assertThat(Stream.of(ab, bc, cd, ef).map(turn -> turn.reached().isDone()))
        .containsExactly(true, false, false, true);

    ab.leave();
    assertThat(bc.reached()).isCompletedWithValue(true);
    assertThat(cd.reached()).isNotDone();

    List.of(bc, cd, ef).forEach(Turn::leave);
    assertThat(one.isQuiet()).isTrue();
    assertThat(asked).as("a first loss concerns no other process").isEmpty();
  }

  @Test
  void onlyAStarvingCallKeepsOthersOutHereAndAtTheLeader() {
    Turn mild = join(one, "a", LOST_ONCE);
    assertThat(one.keptFrom(null, keys("a"))).isNull();
    mild.leave();

    Turn starving = join(one, "ab", STARVING);
    assertThat(one.keptFrom(null, keys("cb"))).isEqualTo(keys("b").get(0));
    assertThat(one.keptFrom(starving, keys("ab"))).isNull();
    assertThat(List.of(leaderKeepsOut(2, "b"), leaderKeepsOut(2, "c"), leaderKeepsOut(1, "b")))
        .containsExactly(true, false, false);

    CompletableFuture<Boolean> outcome = new CompletableFuture<>();
    starving.leave(outcome);
    assertThat(one.keptFrom(null, keys("b"))).isNull();
    assertThat(leaderKeepsOut(2, "b")).isTrue();
    outcome.complete(true);
    assertThat(leaderKeepsOut(2, "b")).isFalse();
  }

  @Test
  void aBusyProcessHandsItsKeysOnAndThenClaimsAllThatAreConnected() {
    Turn first = join(one, "ab", OVER_GROUPS);
    Turn other = join(two, "b", OVER_GROUPS);
    Turn next = join(one, "ab", OVER_GROUPS);
    Turn connected = join(one, "bc", OVER_GROUPS);
    assertThat(two.keptFrom(null, keys("b"))).isNotNull();
    clock.advance(Duration.ofNanos(Turns.OPEN_NANOS));

    first.leave();
    assertThat(other.reached()).isDone();
    assertThat(next.reached()).isNotDone();
    assertThat(asked.get(asked.size() - 1).keys()).isEqualTo(keys("abc"));

    other.leave();
    int messages = asked.size();
    next.leave();
    assertThat(connected.reached()).isDone();
    assertThat(asked).hasSize(messages);
  }

  @Test
  void aShortLineWaitsForTheClaimOfAnotherProcessAndClaimsNothing() {
    Turn starving = join(one, "a", STARVING);
    Turn waits = join(two, "a", TURNED_AWAY);
    assertThat(waits.reached()).isNotDone();

    starving.leave();

    assertThat(waits.reached()).isCompletedWithValue(true);
    assertThat(leaderKeepsOut(1, "a")).isFalse();
    waits.leave();
    assertThat(two.isQuiet()).isTrue();
  }

  @Test
  void aLongLineClaimsInReturn() {
    Turn starving = join(one, "a", STARVING);
    List<Turn> line = Stream.generate(() -> join(two, "a", TURNED_AWAY)).limit(4).toList();

    starving.leave();

    assertThat(line.get(0).reached()).isCompletedWithValue(true);
    assertThat(leaderKeepsOut(1, "a")).isTrue();
  }

  @Test
  void aBodyThatHangsIsPassedHereAndElsewhere() {
    var _ = join(one, "a", STARVING);
    Turn here = join(one, "a", LOST_ONCE);
    Turn elsewhere = join(two, "a", STARVING);

    clock.advance(LONGEST);

    assertThat(here.reached()).isCompletedWithValue(true);
    assertThat(elsewhere.reached()).isCompletedWithValue(true);
  }

  @Test
  void aProcessGoesOnIfTheLeaderDoesNotAnswer() {
    Turns cutOff = new Turns(() -> 3, () -> request -> new CompletableFuture<>(), scheduler);
    Turn turn = join(cutOff, "a", STARVING);
    assertThat(turn.reached()).isNotDone();
    clock.advance(Duration.ofNanos(Claims.TIMEOUT_NANOS));
    assertThat(turn.reached()).isCompletedWithValue(true);
  }

  @Test
  void theClaimsOfAClientEndWithItsConnectionOrAfterItsPatience() {
    List<Runnable> releases = new ArrayList<>();
    Owner client =
        release -> {
          releases.add(release);
          return () -> {};
        };
    for (int number = 1; number <= 20; number++) {
      var _ = leader.answer(new PeerRequest.Turn(Step.TAKE, number, keys("a"), 9, 0), client);
    }
    releases.forEach(Runnable::run);
    assertThat(leaderKeepsOut(1, "a")).isFalse();

    for (int number = 1; number <= 20; number++) {
      var _ = ask(new PeerRequest.Turn(Step.TAKE, number, keys("a"), 9, 0));
    }
    clock.advance(Duration.ofNanos(Claims.TIMEOUT_NANOS));
    assertThat(leaderKeepsOut(1, "a")).isFalse();
  }

  @Test
  void shorterTimeoutsGetEveryOtherTurn() {
    List<Integer> order = new ArrayList<>();
    Turn first = join(one, "a", LOST_ONCE);
    for (int seconds : new int[] {10, 10, 10, 10, 9, 9, 10}) {
      Turn turn = join(one, "a", LOST_ONCE, seconds);
      var _ = turn.reached().thenRun(() -> order.add(seconds)).thenRun(turn::leave);
    }
    first.leave();
    assertThat(order).containsExactly(10, 9, 10, 9, 10, 10, 10);
  }

  @Test
  void aCallKeepsItsPlaceForItsNextRun() {
    Turn first = join(one, "a", LOST_ONCE);
    Turn later = join(one, "a", LOST_ONCE);
    Turn again = one.join(keys("ab"), LOST_ONCE, scheduler.deadline(LONGEST), first);
    assertThat(again.reached()).isDone();
    assertThat(later.reached()).isNotDone();
  }

  @Test
  void aLineThatStandsStillIsLeftAfterHalfOfTheTime() {
    var _ = join(one, "a", LOST_ONCE);
    Turn hasty = join(one, "a", LOST_ONCE, 1);
    clock.advance(Duration.ofMillis(499));
    assertThat(hasty.reached()).isNotDone();
    clock.advance(Duration.ofMillis(1));
    assertThat(hasty.reached()).isCompletedWithValue(false);
  }

  @Test
  void aBacklogIsServedOneByOneAndTheRestIsRefusedInTime() {
    List<Turn> backlog = Stream.generate(() -> join(one, "a", LOST_ONCE, 2)).limit(30).toList();
    for (Turn turn : backlog.subList(0, 18)) {
      assertThat(turn.reached()).isCompletedWithValue(true);
      clock.advance(Duration.ofMillis(100));
      turn.leave();
    }
    for (Turn late : backlog.subList(18, 30)) {
      assertThatThrownBy(() -> late.reached().getNow(true))
          .hasCauseInstanceOf(WriteConflictException.class);
    }
    assertThat(one.isQuiet()).isTrue();
  }

  @Test
  void aStopLetsAllCallersGoOn() {
    var _ = join(one, "a", LOST_ONCE);
    Turn waiting = join(one, "a", LOST_ONCE);
    one.stop();
    assertThat(waiting.reached()).isDone();
    assertThat(join(one, "a", LOST_ONCE).reached()).isDone();
  }
}
