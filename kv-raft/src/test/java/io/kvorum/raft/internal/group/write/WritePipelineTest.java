// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.CriticalPath;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.CallPriority;
import io.kvorum.raft.internal.group.turns.CallTurns;
import io.kvorum.raft.internal.group.turns.RunKeys;
import io.kvorum.raft.internal.group.turns.RunStarts;
import io.kvorum.raft.internal.group.turns.Tail;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Commands at a replica that follows n2, and whose disk is low, unless a test says otherwise. */
final class WritePipelineTest {

  private static final ByteString URGENT = Commands.of(new Request.Clock(7));

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final List<String> asked = new ArrayList<>();
  private final CompletableFuture<PeerAnswer> answer = new CompletableFuture<>();
  private final List<Proposed> proposed = new ArrayList<>();
  private final WritePipeline pipeline = withFreeBytes(1);

  private Runnable atLookupOfLeader = () -> {};
  private boolean leads;

  private record Proposed(ProposalGate entry, CompletableFuture<Reply> reply) {}

  private WritePipeline withFreeBytes(long free) {
    return pipeline(free, new WriteBudget(10, 1_000), 1_000);
  }

  private WritePipeline pipeline(long free, WriteBudget budget, int commandBytes) {
    return new WritePipeline(
        new Route(),
        scheduler,
        new ReserveGate(new DiskReserve("n1", 2, () -> free, scheduler), keys -> 0),
        budget,
        commandBytes,
        Duration.ofMinutes(1),
        times -> {});
  }

  @AfterEach
  void close() {
    scheduler.close();
  }

  @Test
  void goToTheLeader() {
    ByteString put = Commands.write(List.of(Mutation.put(new byte[1], new byte[1])));
    assertThatThrownBy(() -> pipeline.submit(WriteKind.REPEATABLE, put, deadline()))
        .isInstanceOf(DiskFullException.class);
    assertThat(pipeline.submit(WriteKind.URGENT, URGENT, deadline())).isNotDone();
    assertThat(asked).containsExactly("n2");
  }

  @Test
  void areRefusedIfTheyAreMeantForThisReplicaAlone() {
    for (CompletableFuture<Reply> reply :
        List.of(
            pipeline.submit(WriteKind.URGENT_HERE, URGENT, deadline()),
            pipeline.submitHere(URGENT, 0, deadline()))) {
      assertThatThrownBy(reply::join)
          .hasCauseInstanceOf(NotLeaderHereException.class)
          .hasMessageContaining("n2");
    }
    assertThat(asked).isEmpty();
  }

  @Test
  void onlySoManyWritesWaitForACondition() {
    List<Runnable> waiting = IntStream.range(0, 10).mapToObj(_ -> pipeline.delay(1)).toList();
    assertThatThrownBy(() -> pipeline.delay(1)).isInstanceOf(OverloadedException.class);
    assertThat(pipeline.inFlight()).isEqualTo(new NodeStatistics.InFlight(0, 10, 0, 1_000));

    waiting.getFirst().run();
    assertThat(pipeline.delay(1)).isNotNull();
  }

  @Test
  void theApplyAndTheTimersLeaveALongTailToAnotherThread() {
    leads = true;
    WritePipeline roomy = pipeline(1L << 40, new WriteBudget(100, 1 << 20), 1_000);
    Outcome conflict = new Outcome.Conflict(ConflictKind.READ, new byte[] {'a'});
    roomy.arbiter().tail().carriedOut(1, List.of(transaction("aa")), List.of(conflict));
    IntStream.range('A', 'A' + 32).forEach(key -> run(roomy, Character.toString(key).repeat(2)));
    apply(0); // opens the session
    assertThat(ownerForTheCriticalPath(roomy)).isSameAs(Thread.currentThread());

    run(roomy, "zz");

    assertThat(ownerForTheCriticalPath(roomy)).isNotSameAs(Thread.currentThread());
  }

  private Thread ownerForTheCriticalPath(WritePipeline at) {
    CompletableFuture<Thread> owner = new CompletableFuture<>();
    atLookupOfLeader = () -> owner.complete(Thread.currentThread());
    CriticalPath.run(() -> at.submit(WriteKind.URGENT, URGENT, deadline()).isDone());
    return owner.join();
  }

  @Test
  void aWriteLeavesItsPlaceBeforeItsCallerIsAnswered() {
    WritePipeline roomy = withFreeBytes(1L << 40);
    ByteString put = Commands.write(List.of(Mutation.put(new byte[1], new byte[1])));
    CompletableFuture<Integer> inFlight =
        roomy
            .submit(WriteKind.REPEATABLE, put, deadline())
            .thenApply(reply -> roomy.inFlight().writes());
    assertThat(roomy.inFlight().writes()).isOne();

    Reply applied = new Reply(new LogPosition(1, 2), false, List.of(new Outcome.Committed(7)));
    answer.complete(new PeerAnswer.Applied(Replies.encode(applied)));

    assertThat(inFlight.join()).isZero();
  }

  @Test
  void aWriteThatEndsWhileItsAttemptIsPreparedLeavesOnce() {
    WritePipeline roomy = withFreeBytes(1L << 40);
    ByteString put = Commands.write(List.of(Mutation.put(new byte[1], new byte[1])));
    atLookupOfLeader = () -> roomy.stop(() -> new UnavailableException("it stops", null));

    assertThat(roomy.submit(WriteKind.REPEATABLE, put, deadline())).isCompletedExceptionally();

    assertThat(asked).isEmpty();
    assertThat(roomy.inFlight()).isEqualTo(new NodeStatistics.InFlight(0, 10, 0, 1_000));
  }

  @Test
  void atTheLeaderAReaderOvertakesAWriterUntilThatIsInAnEntry() {
    leads = true;
    WritePipeline leader = withFreeBytes(1L << 40);
    Outcome conflict = new Outcome.Conflict(ConflictKind.READ, new byte[] {'a'});
    leader.arbiter().tail().followsLog();
    leader.arbiter().tail().carriedOut(1, List.of(transaction("aa")), List.of(conflict));
    run(leader, "xx");
    apply(0); // opens the session

    // Two entries are under way, so the last three wait.
    Stream.of("yy", "aa", "mm", "ab").forEach(keys -> run(leader, keys));
    apply(1);

    assertThat(Commands.decode(proposed.get(3).entry().getContent()).requests())
        .map(request -> (Request.OnePhase) ((Request.Once) request).request())
        .map(run -> (char) run.transaction().mutations().get(0).key()[0])
        .containsExactly('b', 'a', 'm');
    assertThat(run(leader, "ac").reply())
        .isCompletedWithValueMatching(reply -> reply.outcomes().get(0) instanceof Outcome.Conflict);
  }

  @Test
  void aLoneClaimHoldsWithoutTheTailAndCompetingClaimsTakeItUpAgain() {
    leads = true;
    WritePipeline leader = pipeline(1L << 40, new WriteBudget(1_000, 1 << 20), 1_000);
    Tail tail = leader.arbiter().tail();
    tail.followsLog();
    Outcome conflict = new Outcome.Conflict(ConflictKind.READ, new byte[] {'a'});
    tail.carriedOut(1, List.of(transaction("aa")), List.of(conflict));
    for (int i = 1; i <= 500; i++) {
      Request write = new Request.Once(1, i, 0, transaction("bb"));
      tail.carriedOut(1 + i, List.of(write), List.of(new Outcome.Committed(i)));
    }
    clock.advance(Duration.ofSeconds(1)); // it has not paid

    assertThat(claim(leader, 1)).isDone();
    ByteString rival = Commands.of(new Request.Once(2, 1, 0, transaction("aa")));
    assertThat(leader.submitHere(rival, 2, deadline()))
        .isCompletedWithValueMatching(reply -> reply.outcomes().get(0) instanceof Outcome.Locked);
    assertThat(tail.isWhole()).isFalse();

    assertThat(claim(leader, 2)).isNotDone();
    assertThat(tail.isWhole()).isTrue();
  }

  private static CompletableFuture<?> claim(WritePipeline at, long process) {
    List<ByteString> keys = List.of(ByteString.copyFromUtf8("a"));
    var take = new PeerRequest.Turn(PeerRequest.Turn.Step.TAKE, process, keys, process, 0);
    return at.arbiter().answer(take, Owner.PROCESS);
  }

  /* The first conflict starts the tail, so it learns of the winner only from the log. */
  @Test
  void aForwardedWriteThatWouldLoseToAnEarlierCommitIsAnswered() {
    leads = true;
    WritePipeline leader = withFreeBytes(1L << 40);
    Tail tail = leader.arbiter().tail();
    tail.followsLog();
    List<Request> entry = List.of(new Request.Once(1, 1, 0, transaction("aa")), transaction("aa"));
    Outcome conflict = new Outcome.Conflict(ConflictKind.WRITE, new byte[] {'a'});
    var _ =
        leader.together(() -> { // the pipeline is busy until the entry is applied
          tail.carriedOut(1, entry, List.of(new Outcome.Committed(7), conflict));
          tail.applied();
          return CompletableFuture.completedFuture(true);
        });

    for (long sender : new long[] {1, -1}) { // a follower and a client
      ByteString late = Commands.of(new Request.Once(2, 1, 0, transaction("aa")));
      assertThat(leader.submitHere(late, sender, deadline()))
          .isCompletedWithValueMatching(
              reply -> reply.outcomes().get(0) instanceof Outcome.Conflict);
    }
    assertThat(leader.inFlight().writes()).isZero();
  }

  /* The groups of a node share the limits, and a pause ends by a timer, which stops too. */
  @Test
  void aGroupThatStopsDuringAPauseLeavesItsPlacesInFlight() {
    leads = true;
    WritePipeline leader = withFreeBytes(1L << 40);
    assertThat(leader.pause(request -> true)).isDone();
    ByteString put = Commands.write(List.of(Mutation.put(new byte[1], new byte[1])));
    CompletableFuture<Reply> held = leader.submit(WriteKind.REPEATABLE, put, deadline());

    leader.stop(() -> new UnavailableException("it stops", null));

    assertThatThrownBy(held::join).hasCauseExactlyInstanceOf(UnavailableException.class);
    assertThat(proposed).isEmpty();
    assertThat(leader.inFlight().writes()).isZero();
  }

  @Test
  void aPauseHoldsLaterWritesUpAndLetsThemGoBeforeTheNextPause() {
    leads = true;
    WritePipeline leader = withFreeBytes(1L << 40);
    run(leader, "xx");
    apply(0); // opens the session
    CompletableFuture<?> quiet = leader.pause(request -> true);
    Stream.of("aa", "bb").forEach(keys -> run(leader, keys));
    assertThat(quiet).isNotDone();
    apply(1);
    assertThat(quiet).isDone();
    assertThat(proposed).hasSize(2);
    assertThat(leader.submit(WriteKind.URGENT, URGENT, deadline())).isNotDone();
    apply(2);

    CompletableFuture<?> next =
        leader.together(() -> {
          leader.resume();
          return leader.pause(request -> true);
        });

    assertThat(Commands.decode(proposed.get(3).entry().getContent()).requests()).hasSize(2);
    assertThat(next).isNotDone();
    apply(3);
    assertThat(next).isDone();
  }

  @Test
  void writesOfAnyLengthAndNumberWaitForAReservationUpToTheLimit() {
    leads = true;
    int limit = 600;
    WritePipeline leader = pipeline(1L << 40, new WriteBudget(limit, 1 << 24), 1 << 20);
    Outcome conflict = new Outcome.Conflict(ConflictKind.READ, new byte[] {'a'});
    leader.arbiter().tail().carriedOut(1, List.of(transaction("aa")), List.of(conflict));
    Mutation large = Mutation.put(new byte[] {'a'}, new byte[300_000]);
    var reserving =
        new TransactionRequest(1, List.of(large), List.of(), List.of()).with(new Priority(5, true));
    write(leader, new Request.OnePhase(reserving));
    apply(0); // opens the session
    apply(1, conflict);

    Request delete = new Request.Write(List.of(Mutation.delete(large.key())));
    write(leader, new Request.Write(List.of(large)));
    IntStream.range(1, limit).forEach(i -> write(leader, delete));
    assertThat(proposed).hasSize(2);
    assertThatThrownBy(write(leader, delete).reply()::join)
        .hasCauseInstanceOf(OverloadedException.class);

    write(leader, new Request.Write(List.of(Mutation.delete(new byte[] {'b'}))));
    assertThat(proposed).as("another key").hasSize(3);
    write(leader, new Request.OnePhase(reserving));
    apply(3);
    apply(2);
    assertThat(proposed).hasSizeGreaterThan(4);
  }

  /* It waits for the pending write, so it begins together with the next first run. */
  @Test
  void firstRunsYieldToASlowBodyWhoseRunWasDropped() {
    leads = true;
    byte[] key = {'a'};
    Set<byte[]> written = new TreeSet<>(Arrays::compareUnsigned);
    written.add(key);
    var run = Map.of(pipeline.arbiter(), new Run(written, List.of(), false));
    CallTurns<Boolean> dropped = call();

    assertThat(dropped.afterDrop(run, key, Duration.ofMillis(15).toNanos())).isCompleted();

    assertThat(call().keptFrom(run)).isEqualTo(key);
    dropped.end();
    assertThat(call().keptFrom(run)).isNull();
  }

  private record Run(Set<byte[]> writtenKeys, List<KeyRange> scans, boolean hasAssumed)
      implements RunKeys {}

  private CallTurns<Boolean> call() {
    RunStarts<Boolean> atOnce =
        new RunStarts<>() {
          @Override
          public CompletableFuture<Boolean> begin(Deadline deadline) {
            return CompletableFuture.completedFuture(true);
          }

          @Override
          public CompletableFuture<Boolean> beginFirst(Deadline deadline) {
            return begin(deadline);
          }

          @Override
          public Boolean at(byte[] key, long readTs) {
            return true;
          }

          @Override
          public Arbiter groupOf(byte[] key) {
            return pipeline.arbiter();
          }
        };
    return new CallTurns<>(atOnce, new CallPriority(scheduler), deadline());
  }

  /* The session forgets an outcome that has come, so outcomeOf could not help the caller. */
  @Test
  void aCallerThatGivesUpJustAfterARefusalIsNotInDoubt() {
    for (Outcome refusal :
        List.of(
            new Outcome.NotHeld(new byte[1]),
            new Outcome.Conflict(ConflictKind.READ, new byte[1]),
            new Outcome.Duplicate(new Outcome.Fenced(), new LogPosition(1, 2)))) {
      assertThat(givenUpAfter(refusal))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("nothing was written");
    }
  }

  @Test
  void aCallerThatGivesUpJustAfterACommitIsNotToldThatNothingWasWritten() {
    for (Outcome commit :
        List.of(
            new Outcome.Committed(8),
            new Outcome.Updated(8, true, List.of()),
            new Outcome.Duplicate(new Outcome.Committed(8), new LogPosition(1, 2)))) {
      assertThat(givenUpAfter(commit)).isInstanceOf(OutcomeUnknownException.class);
    }
  }

  private KvException givenUpAfter(Outcome outcome) {
    leads = true;
    proposed.clear();
    PendingWrite write = run(withFreeBytes(1L << 40), "aa");
    apply(0); // opens the session
    apply(1, outcome);
    assertThat(write.reply()).isCompleted();
    return write.giveUp("interrupted", null);
  }

  private void apply(int entry) {
    apply(entry, new Outcome.Committed(7));
  }

  private void apply(int entry, Outcome outcome) {
    Reply reply = new Reply(new LogPosition(1, 2 + entry), false, List.of(outcome));
    proposed.get(entry).entry().pass();
    proposed.get(entry).reply().complete(reply);
  }

  private PendingWrite run(WritePipeline at, String keys) {
    return write(at, transaction(keys));
  }

  private PendingWrite write(WritePipeline at, Request request) {
    return at.write(
        Commands.request(request), WritePipeline.Condition.NONE, true, null, deadline());
  }

  /* It reads the key of the first letter, and deletes that of the second. */
  private static Request transaction(String keys) {
    Mutation write = Mutation.delete(new byte[] {(byte) keys.charAt(1)});
    byte[] read = {(byte) keys.charAt(0)};
    return new Request.OnePhase(
        new TransactionRequest(1, List.of(write), List.of(read), List.of()));
  }

  private Deadline deadline() {
    return scheduler.deadline(Duration.ofMinutes(1));
  }

  private final class Route implements LeaderRoute {

    @Override
    public String self() {
      return "n1";
    }

    @Override
    public Optional<String> leader() {
      atLookupOfLeader.run();
      return Optional.of(leads ? "n1" : "n2");
    }

    @Override
    public boolean isElected() {
      return leads;
    }

    @Override
    public CompletableFuture<Reply> propose(ProposalGate command) {
      assertThat(leads).as("only the leader proposes").isTrue();
      CompletableFuture<Reply> reply = new CompletableFuture<>();
      proposed.add(new Proposed(command, reply));
      return reply;
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      asked.add(peer);
      return answer;
    }

    @Override
    public UnreachableVoters absence() {
      throw new AssertionError("no deadline passes");
    }
  }
}
