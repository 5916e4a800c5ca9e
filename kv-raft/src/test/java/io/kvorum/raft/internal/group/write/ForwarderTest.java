// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** The messages of a follower to its leader, on a clock that the test moves. */
final class ForwarderTest {

  private static final int IN_FLIGHT = 300;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration ALARM = Duration.ofNanos(Forwarder.ALARM_NANOS);

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final List<Sent> sent = new ArrayList<>();
  private final WritePipeline pipeline =
      new WritePipeline(
          new Following(),
          scheduler,
          new ReserveGate(new DiskReserve("n1", 2, () -> 1L << 40, scheduler), keys -> 0),
          new WriteBudget(IN_FLIGHT, 1 << 20),
          1 << 20,
          Duration.ofMinutes(1),
          times -> {});
  private String leader = "n2";
  private int keys;

  private record Sent(
      String peer, List<PeerRequest.Submit> each, CompletableFuture<PeerAnswer> answer) {

    int size() {
      return each.size();
    }
  }

  @Test
  void aLoneWriterNeverWaits() {
    for (int i = 0; i < 5; i++) {
      CompletableFuture<Reply> write = put();
      sent.get(i).answer().complete(applied(i));
      assertThat(write).isCompletedWithValue(reply(i));
    }
  }

  @Test
  void writesThatComeTogetherShareAMessageAndKeepTheirOrder() {
    puts(10);
    assertThat(sizes()).containsExactly(1, 1);
    clock.advance(ALARM);
    assertThat(sizes()).containsExactly(1, 1, 8);
    assertThat(sent.stream().flatMap(message -> message.each().stream()))
        .extracting(PeerRequest.Submit::command)
        .isEqualTo(IntStream.range(0, 10).mapToObj(key -> command(key, 1)).toList());
  }

  @Test
  void theNextWriteOrAnAnswerSendsThemBeforeTheAlarm() {
    puts(5);
    sent.get(0).answer().complete(applied(0));
    assertThat(sizes()).containsExactly(1, 1, 3);
    puts(3);
    clock.advance(Duration.ofNanos(Forwarder.DISTANCE_NANOS));
    assertThat(sent).hasSize(3);
    puts(1);
    assertThat(sizes()).containsExactly(1, 1, 3, 4);
  }

  @Test
  void callersThatWereAnsweredTogetherShareTheNextMessageWithoutAnAlarm() {
    answerAllAfter(Forwarder.CROWD);
    puts(Forwarder.CROWD - 1);
    assertThat(sent).hasSize(3);
    puts(1);
    assertThat(sizes()).containsExactly(1, 1, Forwarder.CROWD, Forwarder.CROWD);
  }

  @Test
  void fewCallersDoNotWaitForEachOther() {
    answerAllAfter(Forwarder.CROWD - 1);
    puts(1);
    assertThat(sizes()).containsExactly(1, 1, Forwarder.CROWD - 1, 1);
  }

  @Test
  void aCallerThatStaysAwayHoldsTheOthersUpOnlyUntilTheAlarm() {
    answerAllAfter(Forwarder.CROWD);
    clock.advance(ALARM.dividedBy(2));
    puts(3);
    clock.advance(ALARM.dividedBy(2).minusNanos(1));
    assertThat(sent).hasSize(3);
    clock.advance(Duration.ofNanos(1));
    puts(1);
    assertThat(sizes()).containsExactly(1, 1, Forwarder.CROWD, 3, 1);
  }

  @Test
  void aFurtherAnswerAddsItsCallersButNoTime() {
    batchOf(Forwarder.CROWD);
    puts(Forwarder.CROWD);
    clock.advance(ALARM);
    answerAll(sent.get(2));
    clock.advance(ALARM.dividedBy(2));
    answerAll(sent.get(3));
    puts(Forwarder.CROWD + 1);
    assertThat(sent).hasSize(4);
    clock.advance(ALARM.dividedBy(2));
    assertThat(last().size()).isEqualTo(Forwarder.CROWD + 1);
  }

  @Test
  void aWriteLongAfterAnAnswerGoesAtOnce() {
    answerAllAfter(Forwarder.CROWD);
    clock.advance(ALARM);
    puts(1);
    assertThat(sizes()).containsExactly(1, 1, Forwarder.CROWD, 1);
  }

  @Test
  void eachWriteGetsItsOwnOutcomeOrRefusal() {
    List<CompletableFuture<Reply>> writes = batchOf(5);
    last()
        .answer()
        .complete(
            new PeerAnswer.Answers(
                List.of(
                    applied(7),
                    refused(StatusProto.Type.INVALID_ARGUMENT),
                    refused(StatusProto.Type.OVERLOADED),
                    refused(StatusProto.Type.NOT_LEADER),
                    applied(8))));

    assertThat(writes.get(0)).isCompletedWithValue(reply(7));
    failed(writes.get(1), InvalidArgumentException.class);
    failed(writes.get(2), OverloadedException.class);
    assertThat(writes.get(4)).isCompletedWithValue(reply(8));
    clock.advance(Duration.ofMillis(100));
    assertThat(sizes()).containsExactly(1, 1, 5, 1);
    last().answer().complete(applied(9));
    assertThat(writes.get(3)).isCompletedWithValue(reply(9));
  }

  @Test
  void aRefusalEndsAFirstSendButNoWriteThatWasSentBefore() {
    Outcome conflict = new Outcome.Conflict(ConflictKind.READ, new byte[] {1});
    Reply refusal = new Reply(LogPosition.NONE, false, List.of(conflict));
    CompletableFuture<Reply> first = numbered();
    last().answer().complete(applied(0)); // opens the session
    assertThat(last().each().get(0).firstSendBy()).isEqualTo(pipeline.arbiter().process());
    last().answer().complete(new PeerAnswer.Applied(Replies.encode(refusal)));
    assertThat(first).isCompletedWithValue(refusal);

    CompletableFuture<Reply> repeated = numbered();
    last().answer().completeExceptionally(new IOException("reset"));
    clock.advance(Duration.ofMillis(200));
    assertThat(last().each().get(0).firstSendBy()).isZero();
    last().answer().complete(new PeerAnswer.Applied(Replies.encode(refusal)));
    assertThat(repeated).isNotDone();
    clock.advance(Duration.ofMillis(200));
    last().answer().complete(applied(7));
    assertThat(repeated).isCompletedWithValue(reply(7));
  }

  @Test
  void aBrokenConnectionLeavesOnlyTheWritesInDoubtThatWereSent() {
    List<CompletableFuture<Reply>> inDoubt = batchOf(2);
    List<CompletableFuture<Reply>> neverSent = puts(2);
    clock.advance(ALARM);
    List<CompletableFuture<Reply>> waiting = puts(2);
    sent.get(2).answer().completeExceptionally(new IOException("reset"));
    sent.get(3).answer().completeExceptionally(new NeverSentException("refused", null));
    pipeline.stop(() -> new UnavailableException("closed", null));

    inDoubt.forEach(write -> failed(write, OutcomeUnknownException.class));
    neverSent.forEach(write -> failed(write, UnavailableException.class));
    waiting.forEach(write -> failed(write, UnavailableException.class));
    clock.advance(TIMEOUT);
    assertThat(sizes()).as("none that was given up").containsExactly(1, 1, 2, 2);
    assertThat(pipeline.inFlight().writes()).as("the first two").isEqualTo(2);
  }

  @Test
  void aWriteThatWaitsWhileTheLeaderChangesIsInNoLog() {
    puts(1);
    CompletableFuture<Reply> waiting = puts(2).get(1);
    leader = "n3";
    pipeline.scheduler().leaderSignal().announce();
    clock.advance(ALARM.plusNanos(1));
    assertThat(sent).extracting(Sent::peer).containsExactly("n2", "n2", "n3", "n3", "n3");
    last().answer().complete(refused(StatusProto.Type.OVERLOADED));
    failed(waiting, OverloadedException.class);
  }

  @Test
  void anAnswerOfTheWrongLengthIsNobodysOutcome() {
    List<CompletableFuture<Reply>> writes = batchOf(2);
    last().answer().complete(new PeerAnswer.Answers(List.of(applied(1))));
    pipeline.stop(() -> new UnavailableException("closed", null));
    writes.forEach(write -> failed(write, OutcomeUnknownException.class));
  }

  @Test
  void eachWriteCountsAsInFlightAndAFullMessageDoesNotWait() {
    puts(IN_FLIGHT);
    assertThat(sizes()).containsExactly(1, 1, PeerRequest.SubmitAll.MOST);
    assertThatThrownBy(this::put).isInstanceOf(OverloadedException.class);
    last().answer().complete(refused(StatusProto.Type.DISK_FULL));
    assertThat(pipeline.inFlight().writes()).isEqualTo(IN_FLIGHT - PeerRequest.SubmitAll.MOST);
  }

  @Test
  void aLongCommandGoesAloneAndAtOnce() {
    puts(4);
    assertThat(pipeline.submit(WriteKind.REPEATABLE, command(0, Forwarder.BATCH_BYTES), deadline()))
        .isNotDone();
    assertThat(sizes()).containsExactly(1, 1, 2, 1);
  }

  @Test
  void leasesAndUrgentCommandsPassThoseThatWait() {
    puts(4);
    ByteString urgent = Commands.of(new Request.Clock(7));
    ByteString lease =
        Commands.of(
            new Request.Lease(new LeaseBatch(new UUID(1, 1), 1, 0, 5_000, "n", List.of(), false)));
    assertThat(pipeline.submit(WriteKind.URGENT, urgent, deadline())).isNotDone();
    assertThat(pipeline.submit(WriteKind.REPEATABLE, urgent, deadline())).isNotDone();
    assertThat(
            pipeline.submit(
                WriteKind.SIGN_OF_LIFE, lease, WritePipeline.Condition.NONE, deadline()))
        .isNotDone();
    assertThat(sent.subList(2, sent.size()))
        .extracting(message -> message.each().get(0).command())
        .containsExactly(urgent, urgent, lease);
  }

  @Test
  void onlySimilarTimeoutsShareAMessageAndTheShortestHolds() {
    puts(2);
    for (int millis : List.of(10_001, 8_001, 101, 1)) {
      assertThat(
              pipeline.submit(
                  WriteKind.REPEATABLE,
                  command(0, 1),
                  scheduler.deadline(Duration.ofMillis(millis + 1))))
          .isNotDone();
    }
    clock.advance(ALARM);
    assertThat(sizes()).as("no time is left for the last").containsExactly(1, 1, 2, 1);
    assertThat(sent.subList(2, 4))
        .extracting(message -> message.each().get(0).timeoutMillis())
        .containsExactly(7_200L, 90L);
  }

  /* Behind two writes that stay unanswered. */
  private List<CompletableFuture<Reply>> batchOf(int count) {
    puts(Forwarder.UNANSWERED);
    List<CompletableFuture<Reply>> writes = puts(count);
    clock.advance(ALARM);
    return writes;
  }

  /* Leaves nothing unanswered. The last answer is for so many writes. */
  private void answerAllAfter(int count) {
    batchOf(count);
    sent.get(0).answer().complete(applied(0));
    sent.get(1).answer().complete(applied(1));
    answerAll(last());
  }

  private static void answerAll(Sent batch) {
    batch
        .answer()
        .complete(
            new PeerAnswer.Answers(
                IntStream.range(0, batch.size()).mapToObj(ForwarderTest::applied).toList()));
  }

  private List<CompletableFuture<Reply>> puts(int count) {
    return IntStream.range(0, count).mapToObj(i -> put()).toList();
  }

  private CompletableFuture<Reply> put() {
    return pipeline.submit(WriteKind.REPEATABLE, command(keys++, 1), deadline());
  }

  private CompletableFuture<Reply> numbered() {
    ByteString request = Commands.request(new Request.Write(List.of(Mutation.delete(new byte[1]))));
    return pipeline.write(request, WritePipeline.Condition.NONE, true, null, deadline()).reply();
  }

  private static ByteString command(int key, int bytes) {
    return Commands.write(List.of(Mutation.put(new byte[] {(byte) key}, new byte[bytes])));
  }

  private Deadline deadline() {
    return scheduler.deadline(TIMEOUT);
  }

  private List<Integer> sizes() {
    return sent.stream().map(Sent::size).toList();
  }

  private Sent last() {
    return sent.get(sent.size() - 1);
  }

  private static Reply reply(long ts) {
    return new Reply(new LogPosition(1, 2), false, List.of(new Outcome.Committed(ts + 1)));
  }

  private static PeerAnswer applied(long ts) {
    return new PeerAnswer.Applied(Replies.encode(reply(ts)));
  }

  private static PeerAnswer refused(StatusProto.Type refusal) {
    return new PeerAnswer.Refused(refusal, "no");
  }

  private static void failed(CompletableFuture<Reply> write, Class<? extends Throwable> type) {
    assertThat(write).isCompletedExceptionally();
    assertThatThrownBy(write::join).hasCauseExactlyInstanceOf(type);
  }

  private final class Following implements LeaderRoute {

    @Override
    public String self() {
      return "n1";
    }

    @Override
    public Optional<String> leader() {
      return Optional.of(leader);
    }

    @Override
    public boolean isElected() {
      return false;
    }

    @Override
    public CompletableFuture<Reply> propose(ProposalGate command) {
      throw new AssertionError("only the leader proposes");
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      List<PeerRequest.Submit> each =
          request instanceof PeerRequest.SubmitAll all
              ? all.each()
              : List.of((PeerRequest.Submit) request);
      sent.add(new Sent(peer, each, new CompletableFuture<>()));
      return last().answer();
    }

    @Override
    public UnreachableVoters absence() {
      return new UnreachableVoters(new TreeMap<>(), false);
    }
  }
}
