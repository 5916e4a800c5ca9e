// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.group.write.PendingWrite;
import io.kvorum.raft.internal.group.write.ReserveGate;
import io.kvorum.raft.internal.group.write.WriteBudget;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** At a leader whose log the test plays. The write's upload is one entry. */
final class StagedWriteTest {

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Scheduler scheduler = new ManualClock().scheduler();
  private final List<Request> log = new ArrayList<>();
  private final List<CompletableFuture<Reply>> replies = new ArrayList<>();
  private final WriteLimits limits =
      new WriteLimits(new WriteBudget(1, 1_000), 1_000, 1_000, MINUTE, MINUTE);
  private final WritePipeline pipeline =
      new WritePipeline(
          new Leader(),
          scheduler,
          new ReserveGate(new DiskReserve("n1", 0, () -> 1, scheduler), _ -> 0),
          limits.budget(),
          limits.commandBytes(),
          MINUTE,
          _ -> {});
  private final PendingWrite write = begin();

  @AfterEach
  void close() {
    scheduler.close();
  }

  @Test
  void isExecutedAfterItsUploadAndWaitsApartUntilThen() {
    commitLast(Request.OpenSession.class);
    assertThatThrownBy(this::begin).isInstanceOf(OverloadedException.class);
    commitLast(Request.Upload.class);
    pipeline.delay(1).run();
    assertThat(write.reply()).isNotDone();

    commitLast(Request.Staged.class);

    assertThat(write.reply().join().position().index()).isEqualTo(3);
  }

  @Test
  void isNeverExecutedOnceItWasGivenUp() {
    commitLast(Request.OpenSession.class);

    assertThat(write.giveUp("late", null)).isInstanceOf(UnavailableException.class);

    assertThatThrownBy(write.reply()::join).hasCauseInstanceOf(UnavailableException.class);
    commitLast(Request.Upload.class);
    commitLast(Request.AbortUpload.class);
    assertThat(log).hasSize(3);
  }

  @Test
  void isInDoubtOnceItsLastRequestIsProposed() {
    commitLast(Request.OpenSession.class);
    commitLast(Request.Upload.class);

    assertThat(write.giveUp("late", null)).isInstanceOf(OutcomeUnknownException.class);

    assertThatThrownBy(write.reply()::join).hasCauseInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void endsWithTheRefusalOfItsUpload() {
    commitLast(Request.OpenSession.class);
    List<Outcome> refused = List.of(new Outcome.Invalid("no uploads"));

    replies.getLast().complete(new Reply(new LogPosition(1, 2), false, refused));

    assertThatThrownBy(write.reply()::join).hasMessageContaining("no uploads");
    assertThat(log).hasSize(2);
  }

  private PendingWrite begin() {
    Request put = new Request.Write(List.of(Mutation.put(new byte[1], new byte[1])));
    return new StagedWrite(pipeline, limits, put, Commands.request(put), scheduler.deadline(MINUTE))
        .begin(WritePipeline.Condition.NONE, null);
  }

  private void commitLast(Class<? extends Request> expected) {
    assertThat(log.getLast()).isInstanceOf(expected);
    List<Outcome> committed = List.of(new Outcome.Committed(log.size()));
    replies.getLast().complete(new Reply(new LogPosition(1, log.size()), false, committed));
  }

  private final class Leader implements LeaderRoute {

    @Override
    public String self() {
      return "n1";
    }

    @Override
    public Optional<String> leader() {
      return Optional.of(self());
    }

    @Override
    public boolean isElected() {
      return true;
    }

    @Override
    public CompletableFuture<Reply> propose(ProposalGate entry) {
      entry.pass();
      log.add(Commands.requestsOf(entry.getContent()).getFirst().unnumbered());
      replies.add(new CompletableFuture<>());
      return replies.getLast();
    }

    @Override
    public UnreachableVoters absence() {
      throw new AssertionError("no deadline passes");
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      throw new AssertionError("a leader asks no peer");
    }
  }
}
