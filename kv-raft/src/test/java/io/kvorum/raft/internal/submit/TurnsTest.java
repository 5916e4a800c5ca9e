// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.submit;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.protocol.Addressed;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.raft.Absence;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.service.Caller;
import io.kvorum.raft.internal.service.Callers;
import io.kvorum.raft.internal.tls.PeerIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three nodes, of which n1 leads. Time stands still for them unless a test gives them a timer. */
@Timeout(60)
final class TurnsTest {

  private static final byte[] KEY = {1};
  private static final long PATIENT = TimeUnit.HOURS.toNanos(1);
  private static final CompletableFuture<String> DONE = CompletableFuture.completedFuture("");

  private final ManualClock clock = new ManualClock();
  private final Scheduler running = clock.scheduler();
  private final Map<String, Turns> nodes = new ConcurrentHashMap<>();

  @AfterEach
  void close() {
    running.close();
  }

  private Turns node(String id) {
    Scheduler still = running.share();
    still.close();
    return node(id, still);
  }

  private Turns node(String id, Scheduler scheduler) {
    Turns turns = new Turns(new Way(id), scheduler);
    nodes.put(id, turns);
    return turns;
  }

  private static Turns.Place join(Turns node, long since) {
    return node.join(KEY, since, true, PATIENT);
  }

  @Test
  void theNodeWithTheOldestCallGoesNextAndNothingIsLeftBehind() {
    Turns leader = node("n1");
    Turns.Place first = join(leader, 0);
    Turns.Place atLeaderAgain = join(leader, 2 * PATIENT);
    Turns.Place young = join(node("n3"), 3 * PATIENT);
    Turns.Place old = join(node("n2"), PATIENT);
    List<Turns.Place> order = List.of(first, old, atLeaderAgain, young);
    for (int i = 0; i < order.size(); i++) {
      assertThat(order.get(i).reached()).isDone();
      CompletableFuture<String> outcome = new CompletableFuture<>();
      order.get(i).leave(outcome, null);
      assertThat(order.subList(i + 1, order.size())).noneMatch(later -> later.reached().isDone());
      assertThat(leader.isContended(KEY)).isTrue();
      assertThat(leader.isContended(new byte[] {2})).isFalse();
      outcome.complete("");
    }
    assertThat(nodes.values()).allMatch(Turns::isQuiet);
  }

  @Test
  void theOldestCallGoesFirstAndHandsOnItsWrites() {
    Turns leader = node("n1");
    Turns.Place before = join(leader, 0);
    Turns.Place young = join(leader, 9);
    Turns.Place old = join(leader, 5);
    before.leave(DONE, null);
    assertThat(old.reached()).isCompletedWithValue(null);
    assertThat(young.reached()).isNotDone();
    Turns.Pending pending = new Turns.Pending(7, List.of(Mutation.delete(KEY)));
    old.leave(new CompletableFuture<>(), pending);
    assertThat(young.reached()).isCompletedWithValue(pending);
  }

  @Test
  void aCallerThatTakesNoPendingWritesWaitsForTheirOutcome() {
    Turns leader = node("n1");
    Turns.Place before = join(leader, 0);
    Turns.Place writer = join(leader, 1);
    Turns.Place careful = leader.join(KEY, 2, false, PATIENT);
    before.leave(DONE, null);
    CompletableFuture<String> outcome = new CompletableFuture<>();
    writer.leave(outcome, new Turns.Pending(7, List.of(Mutation.delete(KEY))));
    assertThat(careful.reached()).isNotDone();
    outcome.completeExceptionally(new IllegalStateException("refused"));
    assertThat(careful.reached()).isCompletedWithValue(null);
  }

  @Test
  void aLossInTurnTellsAllVoters() {
    List<Turns> all = List.of(node("n1"), node("n2"), node("n3"));
    all.get(1).lostInTurn(KEY);
    assertThat(all).allMatch(node -> node.isContended(KEY));
  }

  @Test
  void underALeaderThatKnowsNoTurnsTheCallersOfANodeStillTakeThem() {
    Turns follower = node("n2");
    Turns.Place first = join(follower, 0);
    Turns.Place second = join(follower, 1);
    assertThat(first.reached()).isDone();
    assertThat(second.reached()).isNotDone();
    first.leave(DONE, null);
    assertThat(second.reached()).isDone();
  }

  @Test
  void theTurnOfANodeThatIsGoneEnds() {
    Turns leader = node("n1", running);
    assertThat(join(node("n2"), 0).reached()).isDone();
    assertThat(leader.isQuiet()).isFalse();
    clock.advance(Duration.ofNanos(2 * Turns.LONGEST_NANOS));
    assertThat(leader.isQuiet()).isTrue();
  }

  /* Twenty clients whose calls are older than any other ask for the key. */
  private static List<Caller> clientsThatWait(Turns leader) {
    Callers callers =
        new Callers((asked, caller) -> leader.answer((PeerRequest.Turn) asked.request(), caller));
    List<Caller> clients = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      Caller client = callers.accept(PeerIdentity.TRUSTED);
      var take =
          new PeerRequest.Turn(PeerRequest.Turn.Step.TAKE, i, ByteString.copyFrom(KEY), PATIENT);
      assertThat(client.answer(new Addressed(null, null, take)).isDone()).isEqualTo(i == 0);
      clients.add(client);
    }
    return clients;
  }

  @Test
  void theRequestsOfAClientEndWithItsConnection() {
    Turns leader = node("n1");
    List<Caller> clients = clientsThatWait(leader);
    Turns.Place stays = join(leader, 0);
    clients.subList(0, 19).forEach(Caller::end);
    assertThat(stays.reached()).isNotDone();
    clients.get(19).end();
    assertThat(stays.reached()).isDone();
  }

  @Test
  void silentClientsHoldAKeyUpForTheirPatienceOnly() {
    Turns leader = node("n1", running);
    assertThat(clientsThatWait(leader)).isNotEmpty();
    clock.advance(Duration.ofNanos(3 * Turns.LONGEST_NANOS));
    assertThat(leader.isQuiet()).isTrue();
  }

  @Test
  void aCallerThatNeverLeavesIsPassed() {
    Turns leader = node("n1", running);
    assertThat(join(leader, 0).reached()).isDone();
    Turns.Place next = join(leader, 1);
    assertThat(next.reached()).isNotDone();
    clock.advance(Duration.ofNanos(Turns.LONGEST_NANOS));
    assertThat(next.reached()).isDone();
  }

  @Test
  void aStopLetsAllCallersGoOn() {
    Turns leader = node("n1");
    assertThat(join(leader, 0).reached()).isDone();
    Turns.Place waiting = join(leader, 1);
    leader.stop();
    assertThat(waiting.reached()).isDone();
    assertThat(join(leader, 2).reached()).isDone();
  }

  private final class Way implements LeaderRoute {

    private final String self;

    Way(String self) {
      this.self = self;
    }

    @Override
    public String self() {
      return self;
    }

    @Override
    public Optional<String> leader() {
      return Optional.of("n1");
    }

    @Override
    public boolean isElected() {
      return self.equals("n1");
    }

    @Override
    public Set<String> others() {
      return Set.of("n2", "n3");
    }

    @Override
    public CompletableFuture<Reply> propose(ProposalGate command) {
      throw new AssertionError("turns cost no entry");
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      Turns other = nodes.get(peer);
      return other == null
          ? CompletableFuture.completedFuture(new PeerAnswer.Refused(Refusal.INVALID, "unknown"))
          : other.answer((PeerRequest.Turn) request, Owner.PROCESS);
    }

    @Override
    public Absence absence() {
      return new Absence(new TreeMap<>(), false);
    }
  }
}
