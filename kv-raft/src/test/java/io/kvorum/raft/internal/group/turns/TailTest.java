// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.SerialExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a replica predicts of its log. All transactions begin at the timestamp 10. */
final class TailTest {

  private static final long START = 10;
  private static final byte[] A = {'a'};
  private static final byte[] B = {'b'};
  private static final Outcome CONFLICT = new Outcome.Conflict(ConflictKind.READ, A);

  private final ManualClock clock = new ManualClock();
  private final SerialExecutor pipeline = new SerialExecutor(clock.scheduler(), () -> false);
  private final Tail tail = new Tail(clock.scheduler(), pipeline);
  private long sequence;

  @BeforeEach
  void meetAConflict() {
    tail.followsLog();
    carryOut(1, put(A, 0), CONFLICT);
  }

  private Request once(Request request) {
    return new Request.Once(1, ++sequence, 0, request);
  }

  private static Mutation write(byte[] key, int value) {
    return Mutation.put(key, new byte[] {(byte) value});
  }

  private static TransactionRequest transaction(Mutation write, Mutation... assumed) {
    List<byte[]> read = List.of(assumed).stream().map(Mutation::key).toList();
    return new TransactionRequest(
        START, List.of(write), read, List.of(), List.of(), List.of(), List.of(assumed));
  }

  private Request put(byte[] key, int value, Mutation... assumed) {
    return once(new Request.OnePhase(transaction(write(key, value), assumed)));
  }

  private PendingRequest parse(Request request) {
    return Objects.requireNonNull(tail.parse(request, Long.MAX_VALUE));
  }

  private boolean admits(Request request) {
    return tail.enter(parse(request), true) == null;
  }

  private void carryOut(long index, Request request, Outcome outcome) {
    tail.carriedOut(index, List.of(request), List.of(outcome));
    tail.applied();
  }

  private @Nullable Mutation seen(byte[] key) {
    TailView view = tail.viewAt(START);
    view.release();
    return view.stateOf(key, Mutation.Delete::new);
  }

  @Test
  void aRequestPassesIfItAssumesTheLastWriteOfEachOfItsKeys() {
    assertThat(admits(put(A, 1))).isTrue();
    assertThat(admits(put(A, 2))).isFalse();
    assertThat(admits(put(A, 2, write(A, 1)))).isTrue();
    assertThat(admits(put(A, 3, write(A, 1)))).as("an earlier write").isFalse();
    assertThat(admits(put(B, 1, write(B, 7)))).as("a write that never came").isFalse();
    assertThat(seen(A)).isEqualTo(write(A, 2));
    assertThat(seen(B)).isNull();
  }

  private PendingRequest reads(byte[] read, Mutation write) {
    var transaction = new TransactionRequest(START, List.of(write), List.of(read), List.of());
    return parse(once(new Request.OnePhase(transaction)));
  }

  @Test
  void aReaderGoesBeforeWritersThatStillWaitForAnEntry() {
    PendingRequest first = parse(put(A, 1));
    assertThat(tail.enter(first, true)).isNull();
    PendingRequest second = parse(put(A, 2, write(A, 1)));
    assertThat(tail.enter(second, true)).isNull();
    PendingRequest ofTheSnapshot = reads(A, write(B, 1));
    PendingRequest ofTheFirst = parse(put(new byte[] {'c'}, 1, write(A, 1)));

    assertThat(tail.enter(ofTheSnapshot, true)).isNull();
    assertThat(tail.enter(ofTheFirst, true)).isNull();

    assertThat(ofTheSnapshot.overtakes(first)).isTrue();
    assertThat(ofTheFirst.overtakes(second)).isTrue();
    assertThat(seen(A)).isEqualTo(write(A, 2));
    first.taken();
    assertThat(tail.enter(reads(A, write(new byte[] {'d'}, 1)), true)).isNotNull();
  }

  @Test
  void noReaderGoesBeforeAWriterThatItWouldDefeatOrThatHasBeenPassedOften() {
    assertThat(tail.enter(reads(B, write(A, 1)), true)).isNull();
    assertThat(tail.enter(reads(A, write(B, 1)), true)).as("write skew").isNotNull();

    assertThat(
            IntStream.range(0, 20)
                .filter(i -> tail.enter(reads(A, write(new byte[] {(byte) i}, 1)), true) == null))
        .hasSize(16);
  }

  @Test
  void aFollowerSeesARivalOnceItIsProposedAndAClientOnceItIsApplied() {
    Request first = put(A, 1);
    PendingRequest rival = parse(first);
    assertThat(tail.enter(rival, true)).isNull();
    Tail.Refusal refusal = Objects.requireNonNull(tail.enter(parse(put(A, 2)), true));
    assertThat(refusal.visibleAt(true)).isNotDone();

    rival.proposed();
    assertThat(refusal.visibleAt(true)).isDone();
    assertThat(refusal.visibleAt(false)).isNotDone();

    carryOut(2, first, new Outcome.Committed(11));
    assertThat(refusal.visibleAt(false)).isDone();
  }

  @Test
  void readsAndScansMeetPlainWritesButAdditionsMeetNothing() {
    tail.appended(2, Commands.of(once(new Request.Write(List.of(), List.of(Update.add(A, 1))))));
    List<Mutation> other = List.of(write(B, 1));
    for (TransactionRequest doomed :
        List.of(
            new TransactionRequest(START, other, List.of(A), List.of()),
            new TransactionRequest(START, other, List.of(), List.of(KeyRange.prefix(A))))) {
      assertThat(admits(once(new Request.OnePhase(doomed)))).isFalse();
    }
    var adds =
        new TransactionRequest(
            START, other, List.of(), List.of(), List.of(), List.of(Update.add(A, 1)));
    assertThat(admits(once(new Request.OnePhase(adds)))).isTrue();
  }

  @Test
  void aConditionalWriteCountsOnceItHasCommitted() {
    Request write = once(new Request.Write(List.of(), List.of(Update.putIfAbsent(A, B))));
    assertThat(admits(write) && admits(put(A, 1))).isTrue();

    carryOut(2, write, new Outcome.Updated(11, true, List.of()));

    assertThat(seen(A)).isEqualTo(Mutation.put(A, B));
  }

  @Test
  void aCommitShowsAboveEarlierSnapshotsOnly() {
    Request first = put(A, 1);
    PendingRequest pending = parse(first);
    assertThat(tail.enter(pending, true)).isNull();
    tail.carriedOut(2, List.of(first), List.of(new Outcome.Committed(11)));
    assertThat(pending.ended).as("before it can be read").isNotDone();
    tail.applied();

    assertThat(pending.ended).isDone();
    assertThat(seen(A)).isEqualTo(write(A, 1));
    assertThat(tail.viewAt(11).isEmpty()).isTrue();
    assertThat(admits(put(A, 2))).isFalse();
  }

  @Test
  void aFailureTakesItsDependentsAlongAndLeavesOpenViewsAlone() {
    Request first = put(A, 1);
    assertThat(admits(first) && admits(put(B, 1, write(A, 1)))).isTrue();
    TailView before = tail.viewAt(START);

    carryOut(2, first, CONFLICT);

    assertThat(tail.viewAt(START).isEmpty()).isTrue();
    assertThat(before.has(A) && before.has(B)).isTrue();
  }

  @Test
  void anAppendedRequestComesBeforeTheOwnOnes() {
    Request own = put(A, 1);
    assertThat(admits(own) && admits(put(B, 1, write(A, 1)))).isTrue();

    tail.appended(2, Commands.of(put(A, 5)));
    assertThat(seen(A)).isEqualTo(write(A, 5));
    assertThat(seen(B)).isNull();

    tail.appended(3, Commands.of(own));
    assertThat(seen(A)).isEqualTo(write(A, 5));
  }

  @Test
  void aTruncatedRequestLeavesWithTheEntryThatReplacesIt() {
    tail.appended(2, Commands.of(put(A, 5)));
    PendingRequest truncated =
        Objects.requireNonNull(tail.underWay().lastWriterIn(List.of(KeyRange.all())));

    carryOut(2, put(B, 1), new Outcome.Committed(11));

    assertThat(seen(A)).isNull();
    assertThat(seen(B)).isEqualTo(write(B, 1));
    assertThat(truncated.ended).isDone();
  }

  @Test
  void aWriteThatTheTailCannotHoldHidesAllThatMayDependOnIt() {
    assertThat(admits(put(A, 1))).isTrue();
    Request delete = once(new Request.DeletePrefix(B, null));

    tail.appended(2, Commands.of(delete));
    assertThat(seen(A)).isNull();
    carryOut(2, delete, new Outcome.Committed(11));

    assertThat(tail.viewAt(11).isEmpty()).isTrue();
    assertThat(tail.isWhole()).isFalse();
  }

  @Test
  void aPreparedTransactionShowsFromItsCommitOn() {
    TransactionId id = new TransactionId(1, 2);
    Request prepare = new Request.Prepare(id, transaction(write(A, 1)), 1_000);
    carryOut(2, prepare, new Outcome.Prepared(11, 1_000));
    assertThat(seen(A)).isNull();

    assertThat(admits(new Request.Commit(id))).isTrue();
    assertThat(seen(A)).isEqualTo(write(A, 1));
    assertThat(tail.enter(reads(A, write(B, 1)), true)).as("before it, A is locked").isNotNull();
  }

  @Test
  void aClientSeesItsWritesOnlyOnTheirOwnSnapshot() {
    Tail client = new Tail(clock.scheduler(), pipeline);
    client.keep(false);
    assertThat(client.enter(parse(put(A, 1)), true)).isNull();

    assertThat(client.viewAt(START).has(A)).isTrue();
    assertThat(client.viewAt(START + 1).has(A)).isFalse();
  }

  @Test
  void aClientsAnswersMayComeOutOfOrder() {
    Tail client = new Tail(clock.scheduler(), pipeline);
    client.keep(false);
    PendingRequest first = parse(put(A, 1));
    PendingRequest second = parse(put(B, 1));
    assertThat(client.enter(first, true)).isNull();
    assertThat(client.enter(second, true)).isNull();

    client.answered(second, new Outcome.Committed(12));
    client.answered(first, new Outcome.Committed(11));

    assertThat(client.viewAt(START).keysIn(KeyRange.all(), false)).containsExactly(A, B);
    assertThat(client.viewAt(12).isEmpty()).isTrue();
    assertThat(client.underWay().isEmpty()).isTrue();
  }

  @Test
  void theLogMayOrderThousandsOfRequestsBeforeASentOneAndOldCommitsLeave() {
    assertThat(admits(put(A, 1))).isTrue();
    long lastTs = START;
    for (int i = 0; i < 5_000; i++) {
      Request other = once(new Request.Write(List.of(write(B, i))));
      tail.appended(2 + i, Commands.of(other));
      assertThat(tail.viewAt(lastTs).stateOf(B, Mutation.Delete::new)).isEqualTo(write(B, i));
      carryOut(2 + i, other, new Outcome.Committed(++lastTs));
    }

    assertThat(tail.viewAt(lastTs).keysIn(KeyRange.all(), false)).containsExactly(A);
    assertThat(tail.viewAt(lastTs - Tail.MAX_REQUESTS / 2).has(B)).isTrue();
    assertThat(tail.viewAt(lastTs - Tail.MAX_REQUESTS - 1).isEmpty()).isTrue();
  }

  @Test
  void aTailThatDoesNotPayIsDroppedUntilACallKeepsLosing() {
    for (int i = 0; i < 500; i++) {
      carryOut(2 + i, put(new byte[] {(byte) i, (byte) (i >> 8)}, 1), new Outcome.Committed(5));
    }
    clock.advance(Duration.ofNanos(Upkeep.PERIOD_NANOS));
    carryOut(502, put(A, 0), CONFLICT);
    assertThat(admits(put(A, 1))).isTrue();
    assertThat(seen(A)).isNull();

    tail.keep(true);

    assertThat(admits(put(A, 2))).isTrue();
    assertThat(seen(A)).isEqualTo(write(A, 2));
  }

  @Test
  void aFewLongRequestsDoNotPayEither() {
    List<Mutation> writes =
        IntStream.range(0, 1_000)
            .mapToObj(i -> write(new byte[] {(byte) i, (byte) (i >> 8)}, 1))
            .toList();
    for (int i = 0; i < 20; i++) {
      carryOut(2 + i, once(new Request.Write(writes)), new Outcome.Committed(11 + i));
    }

    clock.advance(Duration.ofNanos(Upkeep.PERIOD_NANOS));

    assertThat(tail.isKept()).isFalse();
  }

  @Test
  void aRequestThatIsTooLongForTheTailIsStillJudged() {
    Mutation large = Mutation.put(B, new byte[Tail.MAX_REQUEST_BYTES]);
    assertThat(tail.enter(reads(A, large), true)).isNull();
    assertThat(seen(B)).isNull();
    assertThat(admits(put(A, 1))).isTrue();
    assertThat(tail.enter(reads(A, large), true)).isNotNull();
  }

  @Test
  void thousandsOfSmallRequestsFit() {
    assertThat(admits(put(A, 0))).isTrue();
    for (int i = 1; i < 5_000; i++) {
      assertThat(admits(put(A, i, write(A, i - 1)))).isTrue();
    }
    assertThat(seen(A)).isEqualTo(write(A, 4_999));
  }

  @Test
  void openViewsKeepOnlyAFewTailsAlive() {
    List<TailView> views = new ArrayList<>();
    long lastTs = START;
    for (int i = 0; i < 200; i++) {
      Request write = once(new Request.Write(List.of(Mutation.put(A, new byte[200_000]))));
      assertThat(admits(write)).isTrue();
      views.add(tail.viewAt(lastTs));
      carryOut(2 + i, write, new Outcome.Committed(++lastTs));
    }

    assertThat(views.stream().filter(view -> view.has(A)).count())
        .isEqualTo(Tail.MAX_GENERATIONS * Tail.MAX_BYTES / 200_321);
    views.forEach(TailView::release);
    assertThat(tail.viewAt(lastTs - 1).has(A)).isTrue();
  }

  @Test
  @Timeout(60)
  void neitherTheLogNorARunWaitsForTheOwner() throws InterruptedException {
    carryOut(1, put(B, 0), new Outcome.Committed(START));
    Request first = put(A, 1);
    assertThat(admits(first) && admits(put(B, 1))).isTrue();
    CompletableFuture<Boolean> owns = new CompletableFuture<>();
    CompletableFuture<Boolean> goesOn = new CompletableFuture<>();
    Thread owner =
        Thread.ofPlatform()
            .start(() ->
                pipeline.execute(() -> {
                  owns.complete(true);
                  var _ = goesOn.join();
                }));
    var _ = owns.join();

    carryOut(2, first, new Outcome.Committed(11));
    clock.advance(Duration.ofNanos(Upkeep.PERIOD_NANOS));
    assertThat(seen(A)).isEqualTo(write(A, 1));
    assertThat(tail.viewAt(11).isEmpty()).as("it lags behind that snapshot").isTrue();

    goesOn.complete(true);
    owner.join();
    assertThat(tail.viewAt(11).keysIn(KeyRange.all(), false)).containsExactly(B);
  }

  @Test
  void theTailIsBoundedAndEndsWithTheConflicts() {
    int fit = 0;
    for (int i = 0; i < 100; i++) {
      byte[] key = {(byte) i};
      Request write = new Request.Write(List.of(Mutation.put(key, new byte[100_000])));
      assertThat(admits(once(write))).isTrue();
      fit += tail.viewAt(START).has(key) ? 1 : 0;
    }
    assertThat(fit).isEqualTo(Tail.MAX_BYTES / 100_321);

    clock.advance(Duration.ofSeconds(20));

    assertThat(tail.isKept()).isFalse();
    assertThat(tail.underWay().lastWriterIn(List.of(KeyRange.all()))).isNull();
    assertThat(clock.hasTasks()).isFalse();
  }
}
