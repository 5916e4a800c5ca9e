// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.SerialExecutor;
import io.kvorum.raft.observe.EntryTimes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.netty.channel.DefaultEventLoop;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProposalBatcherTest {

  private static final int MAX_BYTES = 1_000;

  private final List<Proposed> proposed = new ArrayList<>();
  private final List<EntryTimes> times = new ArrayList<>();
  private final ManualClock clock = new ManualClock();
  private final SerialExecutor owner = new SerialExecutor(clock.scheduler(), () -> false);
  private final ProposalBatcher groups =
      new ProposalBatcher(this::propose, owner, clock.scheduler(), MAX_BYTES, times::add);

  private record Proposed(ProposalGate gate, CompletableFuture<Reply> answer) {

    int requests() {
      return Commands.decode(gate.getContent()).requests().size();
    }
  }

  private CompletableFuture<Reply> propose(ProposalGate gate) {
    Proposed one = new Proposed(gate, new CompletableFuture<>());
    proposed.add(one);
    return one.answer();
  }

  @Test
  void proposesAtOnceWhileLittleIsUnderWayAndThenInGroups() {
    List<Caller> callers = callers(8);
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1);
    apply(0);
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1, 6);
    apply(2);
    apply(1);
    // Each has its own outcome: the commit timestamps count up within an entry.
    assertThat(callers.get(0).answers).containsExactly("applied 0");
    for (int i = 2; i < 8; i++) {
      assertThat(callers.get(i).answers).containsExactly("applied " + (200 + i - 2));
    }
  }

  @Test
  void aLogThatWaitsHoldsUpNoEventLoopAndNoTimer() throws Exception {
    Scheduler scheduler = clock.scheduler(); // its timer stands still
    CompletableFuture<Boolean> proposedOnLoop = new CompletableFuture<>();
    CompletableFuture<Reply> log = new CompletableFuture<>();
    CompletableFuture<Boolean> room = new CompletableFuture<>();
    ProposalBatcher waiting =
        new ProposalBatcher(
            gate -> {
              proposedOnLoop.complete(Scheduler.isOnEventLoop());
              var _ = room.join();
              return log;
            },
            owner,
            scheduler,
            MAX_BYTES,
            times::add);
    DefaultEventLoop loop = new DefaultEventLoop();
    try {
      loop.submit(() -> add(waiting, new Caller(1))).get(20, TimeUnit.SECONDS);

      assertThat(proposedOnLoop.get(20, TimeUnit.SECONDS)).isFalse();
    } finally {
      room.complete(true);
      scheduler.close();
      var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  @Test
  void commandsThatAreAddedTogetherShareAnEntry() {
    List<Caller> callers = new ArrayList<>();
    owner.together(() -> callers.addAll(callers(5)));
    assertThat(proposed).extracting(Proposed::requests).containsExactly(5);
    apply(0);
    assertThat(callers.get(4).answers).containsExactly("applied 4");
    callers(1);
    assertThat(proposed).extracting(Proposed::requests).containsExactly(5, 1);
  }

  @Test
  void aSecondEntryWaitsUntilItCarriesAsMuchAsTheFirst() {
    callers(8);
    apply(0);
    apply(1);
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1, 6);
    List<Caller> few = callers(5);
    assertThat(proposed).hasSize(3);
    callers(1);
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1, 6, 6);
    apply(3);
    assertThat(few).allMatch(caller -> caller.answers.size() == 1);
    callers(2);
    assertThat(proposed).hasSize(4);
    apply(2); // nothing is under way: what waits goes, however little it is
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1, 6, 6, 2);
  }

  @Test
  void aBatchWithTheMostCommandsDoesNotWait() {
    ProposalBatcher roomy =
        new ProposalBatcher(
            this::propose, owner, clock.scheduler(), ProposalBatcher.BATCH_BYTES, times::add);
    IntStream.range(0, 2 + 1_023).forEach(i -> add(roomy, new Caller(1)));
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1);
    add(roomy, new Caller(1));
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1, 1_024);
  }

  @Test
  void onALongLineAnEntryGoesAfterAnEighthOfItsTime() {
    for (int i = 0; i < 8; i++) {
      callers(1);
      clock.advance(Duration.ofMillis(80));
      apply(i);
    }
    callers(5);
    assertThat(proposed).hasSize(8 + 1);

    clock.advance(Duration.ofMillis(9));
    assertThat(proposed).hasSize(8 + 1);
    clock.advance(Duration.ofMillis(1));
    assertThat(proposed.subList(8, proposed.size()))
        .extracting(Proposed::requests)
        .containsExactly(1, 4);
  }

  @Test
  void aCrowdTravelsInThreeEntriesOfSimilarSize() {
    for (int i = 0; i < 8; i++) {
      callers(1);
      clock.advance(Duration.ofMillis(2));
      apply(i);
    }
    callers(20 + 9);
    clock.advance(Duration.ofMillis(1));
    assertThat(proposed).as("time alone sends no entry").hasSize(8 + 2);
    callers(1 + 15);
    clock.advance(Duration.ofMillis(1));
    assertThat(proposed).hasSize(8 + 3);
    apply(9);
    assertThat(proposed.subList(8, proposed.size()))
        .extracting(Proposed::requests)
        .containsExactly(1, 19, 10, 15);
  }

  @Test
  void itIsQuietOnceNothingWaitsAndNothingIsUnderWay() {
    callers(5);
    CompletableFuture<?> quiet =
        CompletableFuture.completedFuture(groups).thenComposeAsync(ProposalBatcher::quiet, owner);
    apply(0);
    apply(1);
    assertThat(quiet).isNotDone();
    apply(2);
    assertThat(quiet).isDone();
  }

  @Test
  void leavesOutWhatWasGivenUpWhileItWaited() {
    List<Caller> callers = callers(5);
    callers.get(3).givenUp = true;
    apply(0);
    assertThat(proposed.get(2).requests()).isEqualTo(2);
    apply(2);
    assertThat(callers.get(2).answers).containsExactly("applied 200");
    assertThat(callers.get(3).answers).isEmpty();
    assertThat(callers.get(4).answers).containsExactly("applied 201");
  }

  @Test
  void whatFillsAGroupDoesNotWait() {
    callers(2);
    add(new Caller(MAX_BYTES / 2));
    assertThat(proposed).hasSize(2);
    add(new Caller(MAX_BYTES / 2));
    assertThat(proposed).extracting(Proposed::requests).startsWith(1, 1, 1);
    add(new Caller(2 * MAX_BYTES)); // longer than a group: alone
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1, 1, 1, 1);
  }

  @Test
  void groupsNeverOutgrowTheirLimit() {
    callers(2);
    for (int i = 0; i < 5; i++) {
      add(new Caller(400));
    }
    for (int i = 0; i < 4; i++) {
      apply(i);
    }
    assertThat(proposed).extracting(Proposed::requests).containsExactly(1, 1, 2, 2, 1);
    assertThat(proposed).allMatch(one -> one.gate().getContent().size() <= MAX_BYTES);
  }

  @Test
  void whatPassedTheGateIsLostAndWhatDidNotIsRefused() {
    List<Caller> callers = callers(4);
    proposed.get(0).gate().pass();
    proposed.get(0).answer().completeExceptionally(new IOException("gone"));
    proposed.get(2).answer().completeExceptionally(new IOException("no leader"));
    assertThat(callers.get(0).answers).containsExactly("lost");
    assertThat(callers.get(2).answers).containsExactly("refused");
    assertThat(callers.get(3).answers).containsExactly("refused");
  }

  @Test
  void whatTheStateMachineRefusesDoesNoHarmToItsNeighbours() {
    List<Caller> callers = callers(5);
    apply(0);
    proposed.get(2).answer().completeExceptionally(refusal());
    assertThat(proposed.subList(3, 6)).extracting(Proposed::requests).containsExactly(1, 1, 1);
    proposed.get(4).answer().completeExceptionally(refusal());
    apply(3);
    apply(5);
    assertThat(callers.get(2).answers).containsExactly("applied 300");
    assertThat(callers.get(3).answers).containsExactly("refused");
    assertThat(callers.get(4).answers).containsExactly("applied 500");
    // And the count of what is under way is right again.
    apply(1);
    int before = proposed.size();
    callers(5);
    assertThat(proposed).hasSize(before + 2);
  }

  @Test
  void aCommandOfSeveralRequestsGetsAllItsOutcomesAndShiftsNoOthers() {
    callers(2);
    Caller before = callers(1).get(0);
    Caller several = new Caller(Commands.of(List.of(new Request.Clock(0), new Request.Clock(0))));
    add(several);
    Caller behind = callers(1).get(0);
    for (int entry = 0; entry < proposed.size(); entry++) {
      apply(entry);
    }
    assertThat(behind.answers).containsExactly("applied 400");
    assertThat(several.answers).containsExactly("applied 300", "applied 301");
    assertThat(before.answers).containsExactly("applied 200");
  }

  /** Each is malformed alone, but would be taken behind a neighbour, or change that one. */
  @Test
  void bytesThatAreNoWholeRequestShareNoEntry() {
    ByteString clock = Commands.request(new Request.Clock(0));
    ByteString first = CommandPart.once(clock, 7, 1, 0).command();
    ByteString next =
        CommandPart.join(
                List.of(CommandPart.once(clock, 7, 1, 0), CommandPart.once(clock, 7, 2, 0)))
            .substring(first.size());
    ByteString version = first.substring(0, 2);
    for (ByteString bytes :
        List.of(
            ByteString.EMPTY,
            version,
            next,
            version.concat(next),
            first.substring(0, first.size() - 1),
            Commands.stamp(first, 1, 3))) {
      proposed.clear();
      callers(2);
      add(new Caller(first));
      add(new Caller(bytes));
      add(new Caller(first));
      for (int entry = 0; entry < proposed.size(); entry++) {
        proposed.get(entry).answer().completeExceptionally(new IOException("no leader"));
      }
      assertThat(proposed.subList(2, proposed.size()))
          .extracting(one -> one.gate().getContent())
          .containsExactly(first, bytes, first);
    }
  }

  @Test
  void entriesThatEndAtOnceAreAllAnswered() {
    List<CompletableFuture<Reply>> first = new ArrayList<>();
    ProposalBatcher instant =
        new ProposalBatcher(
            gate -> {
              CompletableFuture<Reply> answer = new CompletableFuture<>();
              if (first.size() < 2) {
                first.add(answer);
              } else {
                answer.completeExceptionally(new IOException("no leader"));
              }
              return answer;
            },
            owner,
            clock.scheduler(),
            Integer.MAX_VALUE,
            times::add);
    List<Caller> callers = IntStream.range(0, 100_000).mapToObj(i -> new Caller(1)).toList();
    callers.forEach(caller -> add(instant, caller));
    first.get(0).completeExceptionally(new IOException("no leader"));
    await()
        .untilAsserted(() ->
            assertThat(callers.subList(2, 100_000))
                .allMatch(c -> c.answers.equals(List.of("refused"))));
  }

  @Test
  void aProposalThatThrowsHoldsUpNobodyAfterIt() {
    add(
        new Caller(1) {
          @Override
          public void applied(Reply reply, @Nullable EntryTimes entry) {
            throw new IllegalStateException("of the proposal");
          }
        });
    apply(0);
    callers(1);
    apply(1);
    callers(3);
    assertThat(proposed).extracting(Proposed::requests).startsWith(1, 1, 1, 1);
  }

  @Test
  void anAnswerThatCannotBeReadLeavesTheOutcomeOpen() {
    List<Caller> callers = callers(1);
    proposed.get(0).gate().pass();
    proposed.get(0).answer().completeExceptionally(new ClassCastException("no reply"));
    assertThat(callers.get(0).answers).containsExactly("lost");
  }

  private void add(Caller caller) {
    add(groups, caller);
  }

  private void add(ProposalBatcher batcher, Caller caller) {
    owner.execute(() -> batcher.add(caller));
  }

  private List<Caller> callers(int count) {
    List<Caller> callers = IntStream.range(0, count).mapToObj(i -> new Caller(1)).toList();
    callers.forEach(this::add);
    return callers;
  }

  private void apply(int entry) {
    proposed.get(entry).gate().pass();
    List<Outcome> outcomes =
        LongStream.range(0, proposed.get(entry).requests())
            .<Outcome>mapToObj(i -> new Outcome.Committed(100L * entry + i))
            .toList();
    Reply reply = new Reply(new LogPosition(1, entry), false, outcomes);
    proposed.get(entry).answer().complete(reply);
  }

  private static Throwable refusal() {
    return new RaftGroup.CommandRefusedException(new IllegalArgumentException("bad"));
  }

  private static class Caller implements ProposalBatcher.Proposal {

    final List<String> answers = new ArrayList<>();
    final CommandPart command;
    boolean givenUp;

    Caller(int valueBytes) {
      this(Commands.write(List.of(Mutation.put("k".getBytes(UTF_8), new byte[valueBytes]))));
    }

    Caller(ByteString bytes) {
      command = CommandPart.of(bytes);
    }

    @Override
    public CommandPart command() {
      return command;
    }

    @Override
    public boolean take() {
      return !givenUp;
    }

    @Override
    public long begun() {
      return 0;
    }

    @Override
    public void applied(Reply reply, @Nullable EntryTimes entry) {
      reply
          .outcomes()
          .forEach(one -> answers.add("applied " + ((Outcome.Committed) one).commitTs()));
    }

    @Override
    public void refused(@Nullable Throwable why) {
      answers.add("refused");
    }

    @Override
    public void lost(@Nullable Throwable why) {
      answers.add("lost");
    }
  }
}
