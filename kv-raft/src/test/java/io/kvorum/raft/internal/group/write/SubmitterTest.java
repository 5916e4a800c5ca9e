// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Urgent and delayed commands at a replica that follows n2, and whose disk is low. */
final class SubmitterTest {

  private static final ByteString URGENT = Commands.of(new Request.Clock(7));

  private final Scheduler scheduler = new ManualClock().scheduler();
  private final List<String> asked = new ArrayList<>();
  private final CompletableFuture<PeerAnswer> answer = new CompletableFuture<>();
  private final Submitter submitter = withFreeBytes(1);

  private Runnable atLookupOfLeader = () -> {};

  private Submitter withFreeBytes(long free) {
    return new Submitter(
        new Following(),
        scheduler,
        new ReserveGate(new DiskReserve("n1", 2, () -> free, scheduler), keys -> 0),
        new WriteBudget(10, 1_000),
        1_000,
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
    assertThatThrownBy(() -> submitter.submit(put, deadline()))
        .isInstanceOf(DiskFullException.class);
    assertThat(submitter.urgent(URGENT, deadline())).isNotDone();
    assertThat(asked).containsExactly("n2");
  }

  @Test
  void areRefusedIfTheyAreMeantForThisReplicaAlone() {
    for (CompletableFuture<Reply> reply :
        List.of(
            submitter.urgentHere(URGENT, deadline()),
            submitter.submitHere(URGENT, 0, deadline()))) {
      assertThatThrownBy(reply::join)
          .hasCauseInstanceOf(NotLeaderHereException.class)
          .hasMessageContaining("n2");
    }
    assertThat(asked).isEmpty();
  }

  @Test
  void onlySoManyWritesWaitForACondition() {
    CompletableFuture<ByteString> condition = new CompletableFuture<>();
    for (int i = 0; i < 10; i++) {
      assertThat(submitter.writeAfter(1, () -> condition, deadline()).reply()).isNotDone();
    }
    assertThatThrownBy(() -> submitter.writeAfter(1, () -> condition, deadline()))
        .isInstanceOf(OverloadedException.class);
    assertThat(submitter.inFlight()).isEqualTo(new NodeStatistics.InFlight(0, 10, 0, 1_000));

    condition.completeExceptionally(new IllegalStateException("it never comes true"));
    assertThat(submitter.writeAfter(1, CompletableFuture::new, deadline()).reply()).isNotDone();
  }

  @Test
  void aWriteLeavesItsPlaceBeforeItsCallerIsAnswered() {
    Submitter roomy = withFreeBytes(1L << 40);
    ByteString put = Commands.write(List.of(Mutation.put(new byte[1], new byte[1])));
    CompletableFuture<Integer> inFlight =
        roomy.submit(put, deadline()).thenApply(reply -> roomy.inFlight().writes());
    assertThat(roomy.inFlight().writes()).isOne();

    Reply applied = new Reply(new LogPosition(1, 2), false, List.of(new Outcome.Committed(7)));
    answer.complete(new PeerAnswer.Applied(Replies.encode(applied)));

    assertThat(inFlight.join()).isZero();
  }

  @Test
  void aWriteThatEndsWhileItsAttemptIsPreparedLeavesOnce() {
    Submitter roomy = withFreeBytes(1L << 40);
    ByteString put = Commands.write(List.of(Mutation.put(new byte[1], new byte[1])));
    atLookupOfLeader = () -> roomy.stop(() -> new UnavailableException("it stops", null));

    assertThat(roomy.submit(put, deadline())).isCompletedExceptionally();

    assertThat(asked).isEmpty();
    assertThat(roomy.inFlight()).isEqualTo(new NodeStatistics.InFlight(0, 10, 0, 1_000));
  }

  private Deadline deadline() {
    return scheduler.deadline(Duration.ofMinutes(1));
  }

  private final class Following implements LeaderRoute {

    @Override
    public String self() {
      return "n1";
    }

    @Override
    public Optional<String> leader() {
      atLookupOfLeader.run();
      return Optional.of("n2");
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
      asked.add(peer);
      return answer;
    }

    @Override
    public UnreachableVoters absence() {
      throw new AssertionError("no deadline passes");
    }
  }
}
