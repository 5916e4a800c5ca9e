// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Refusal;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.node.service.Caller;
import io.kvorum.raft.internal.node.service.Callers;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three nodes, of which n1 leads. Time stands still for them unless a test gives them a timer. */
@Timeout(60)
final class KeyWaitQueueTest {

  private static final byte[] KEY = {1};
  private static final long PATIENT = TimeUnit.HOURS.toNanos(1);
  private static final CompletableFuture<String> DONE = CompletableFuture.completedFuture("");

  private final ManualClock clock = new ManualClock();
  private final Scheduler running = clock.scheduler();
  private final Map<String, KeyWaitQueue> nodes = new ConcurrentHashMap<>();

  @AfterEach
  void close() {
    running.close();
  }

  private KeyWaitQueue node(String id) {
    Scheduler still = running.share();
    still.close();
    return node(id, still);
  }

  private KeyWaitQueue node(String id, Scheduler scheduler) {
    KeyWaitQueue turns = new KeyWaitQueue(new Way(id), new HotKeys(scheduler), scheduler);
    nodes.put(id, turns);
    return turns;
  }

  private static KeyWaitQueue.Waiter join(KeyWaitQueue node, long since) {
    return node.join(KEY, since, any -> true, PATIENT);
  }

  @Test
  void theNodeWithTheOldestCallGoesNextAndNothingIsLeftBehind() {
    KeyWaitQueue leader = node("n1");
    KeyWaitQueue.Waiter first = join(leader, 0);
    KeyWaitQueue.Waiter atLeaderAgain = join(leader, 2 * PATIENT);
    KeyWaitQueue.Waiter young = join(node("n3"), 3 * PATIENT);
    KeyWaitQueue.Waiter old = join(node("n2"), PATIENT);
    List<KeyWaitQueue.Waiter> order = List.of(first, old, atLeaderAgain, young);
    for (int i = 0; i < order.size(); i++) {
      assertThat(order.get(i).reached()).isDone();
      CompletableFuture<String> outcome = new CompletableFuture<>();
      order.get(i).leave(outcome, null);
      assertThat(order.subList(i + 1, order.size())).noneMatch(later -> later.reached().isDone());
      assertThat(leader.isContended(KEY)).isTrue();
      assertThat(leader.isContended(new byte[] {2})).isFalse();
      outcome.complete("");
    }
    assertThat(nodes.values()).allMatch(KeyWaitQueue::isQuiet);
  }

  @Test
  void theOldestCallGoesFirstAndHandsOnItsWrites() {
    KeyWaitQueue leader = node("n1");
    KeyWaitQueue.Waiter before = join(leader, 0);
    KeyWaitQueue.Waiter young = join(leader, 9);
    KeyWaitQueue.Waiter old = join(leader, 5);
    before.leave(DONE, null);
    assertThat(old.reached()).isCompletedWithValue(null);
    assertThat(young.reached()).isNotDone();
    TurnWrites pending = TurnWrites.NONE;
    old.leave(new CompletableFuture<>(), pending);
    assertThat(young.reached()).isCompletedWithValue(pending);
  }

  @Test
  void aCallerThatTakesNoPendingWritesWaitsForTheirOutcome() {
    KeyWaitQueue leader = node("n1");
    KeyWaitQueue.Waiter before = join(leader, 0);
    KeyWaitQueue.Waiter writer = join(leader, 1);
    KeyWaitQueue.Waiter careful = leader.join(KEY, 2, writes -> false, PATIENT);
    before.leave(DONE, null);
    CompletableFuture<String> outcome = new CompletableFuture<>();
    writer.leave(outcome, TurnWrites.NONE);
    assertThat(careful.reached()).isNotDone();
    outcome.completeExceptionally(new IllegalStateException("refused"));
    assertThat(careful.reached()).isCompletedWithValue(null);
  }

  @Test
  void aLossInTurnTellsAllVoters() {
    List<KeyWaitQueue> all = List.of(node("n1"), node("n2"), node("n3"));
    all.get(1).lostInTurn(KEY);
    assertThat(all).allMatch(node -> node.isContended(KEY));
  }

  @Test
  void underALeaderThatKnowsNoTurnsTheCallersOfANodeStillTakeThem() {
    KeyWaitQueue follower = node("n2");
    KeyWaitQueue.Waiter first = join(follower, 0);
    KeyWaitQueue.Waiter second = join(follower, 1);
    assertThat(first.reached()).isDone();
    assertThat(second.reached()).isNotDone();
    first.leave(DONE, null);
    assertThat(second.reached()).isDone();
  }

  @Test
  void theTurnOfANodeThatIsGoneEnds() {
    KeyWaitQueue leader = node("n1", running);
    assertThat(join(node("n2"), 0).reached()).isDone();
    assertThat(leader.isQuiet()).isFalse();
    clock.advance(Duration.ofNanos(2 * KeyWaitQueue.MAX_NANOS));
    assertThat(leader.isQuiet()).isTrue();
  }

  /* Twenty clients whose calls are older than any other ask for the key. */
  private static List<Caller> clientsThatWait(KeyWaitQueue leader) {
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
    KeyWaitQueue leader = node("n1");
    List<Caller> clients = clientsThatWait(leader);
    KeyWaitQueue.Waiter stays = join(leader, 0);
    clients.subList(0, 19).forEach(Caller::end);
    assertThat(stays.reached()).isNotDone();
    clients.get(19).end();
    assertThat(stays.reached()).isDone();
  }

  @Test
  void silentClientsHoldAKeyUpForTheirPatienceOnly() {
    KeyWaitQueue leader = node("n1", running);
    assertThat(clientsThatWait(leader)).isNotEmpty();
    clock.advance(Duration.ofNanos(3 * KeyWaitQueue.MAX_NANOS));
    assertThat(leader.isQuiet()).isTrue();
  }

  @Test
  void aCallerThatNeverLeavesIsPassed() {
    KeyWaitQueue leader = node("n1", running);
    assertThat(join(leader, 0).reached()).isDone();
    KeyWaitQueue.Waiter next = join(leader, 1);
    assertThat(next.reached()).isNotDone();
    clock.advance(Duration.ofNanos(KeyWaitQueue.MAX_NANOS));
    assertThat(next.reached()).isDone();
  }

  @Test
  void aBacklogIsServedOneByOneAndTheRestIsRefusedInTime() {
    KeyWaitQueue leader = node("n1", running);
    List<KeyWaitQueue.Waiter> places = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      places.add(leader.join(KEY, running.nanos(), any -> true, TimeUnit.SECONDS.toNanos(10)));
    }
    int served = 0;
    for (; !places.get(served).reached().isCompletedExceptionally(); served++) {
      assertThat(places.get(served).reached()).isDone();
      assertThat(places.get(served + 1).reached()).isNotDone();
      CompletableFuture<String> outcome = new CompletableFuture<>();
      places.get(served).leave(outcome, null);
      clock.advance(Duration.ofMillis(400));
      outcome.complete("");
    }
    assertThat(served).as("commits of 400 ms; the last ends after 8.8 s").isEqualTo(22);
    for (KeyWaitQueue.Waiter late : places.subList(served, places.size())) {
      assertThatThrownBy(() -> late.reached().getNow(null))
          .hasCauseInstanceOf(WriteConflictException.class);
    }
    assertThat(leader.isQuiet()).isTrue();
  }

  @Test
  void aNodeGetsATurnBesideTheOlderBacklogsOfOthers() {
    List<KeyWaitQueue> busy = List.of(node("n1", running), node("n2", running));
    List<KeyWaitQueue.Waiter> backlog = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      backlog.add(join(busy.get(i % 2), running.nanos()));
    }
    clock.advance(Duration.ofMillis(1));
    KeyWaitQueue.Waiter young =
        node("n3", running).join(KEY, running.nanos(), any -> true, TimeUnit.SECONDS.toNanos(1));
    while (!young.reached().isDone()) {
      KeyWaitQueue.Waiter served =
          backlog.stream().filter(place -> place.reached().isDone()).findFirst().orElseThrow();
      backlog.remove(served);
      clock.advance(Duration.ofMillis(20));
      served.leave(DONE, null);
    }
    assertThat(young.reached()).isCompletedWithValue(null);
    assertThat(backlog).as("it runs alone").isNotEmpty().noneMatch(old -> old.reached().isDone());
  }

  @Test
  void aQueueThatStandsStillIsLeftAfterHalfOfTheTime() {
    KeyWaitQueue leader = node("n1", running);
    KeyWaitQueue.Waiter first = join(leader, running.nanos());
    assertThat(join(leader, running.nanos() - 1).reached()).isNotDone(); // and will never leave
    long time = TimeUnit.MILLISECONDS.toNanos(800);
    KeyWaitQueue.Waiter hasty = leader.join(KEY, running.nanos(), any -> true, time);
    assertThat(leader.join(KEY, running.nanos(), any -> true, time).reached())
        .isNotDone(); // a backlog
    clock.advance(Duration.ofMillis(100));
    first.leave(DONE, null);
    clock.advance(Duration.ofMillis(399));
    assertThat(hasty.reached()).isNotDone();
    clock.advance(Duration.ofMillis(1));
    assertThat(hasty.reached()).isCompletedWithValue(null);
  }

  @Test
  void aHastyCallerPassesPatientOnesAfterHalfOfItsTime() {
    KeyWaitQueue leader = node("n1", running);
    List<KeyWaitQueue.Waiter> slow = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      slow.add(join(leader, running.nanos()));
    }
    KeyWaitQueue.Waiter hasty =
        leader.join(KEY, running.nanos(), any -> true, TimeUnit.SECONDS.toNanos(1));
    for (KeyWaitQueue.Waiter served : slow.subList(0, 2)) {
      clock.advance(Duration.ofMillis(200));
      served.leave(DONE, null);
    }
    assertThat(hasty.reached()).isNotDone();
    clock.advance(Duration.ofMillis(100));
    assertThat(hasty.reached()).isCompletedWithValue(null);
  }

  /* Calls of ten seconds have waited for six, and one of them commits every 200 ms. */
  @ParameterizedTest
  @CsvSource({"2000, true", "2499, true", "2500, false", "3000, false"})
  void farHastierCallersGetEveryOtherPlaceOfABacklog(long millis, boolean pass) {
    KeyWaitQueue leader = node("n1", running);
    List<KeyWaitQueue.Waiter> batch = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      batch.add(leader.join(KEY, running.nanos(), any -> true, TimeUnit.SECONDS.toNanos(10)));
    }
    batch.subList(0, 30).forEach(this::commitSlowly);
    List<KeyWaitQueue.Waiter> hasty = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      hasty.add(
          leader.join(KEY, running.nanos(), any -> true, TimeUnit.MILLISECONDS.toNanos(millis)));
    }

    for (int i = 0; i < 3; i++) {
      commitSlowly(batch.get(30 + i));
      if (pass) {
        assertThat(batch.get(31 + i).reached()).isNotDone();
        commitSlowly(hasty.get(i));
      }
    }

    assertThat(batch.get(33).reached()).isCompletedWithValue(null);
    assertThat(hasty.subList(pass ? 3 : 0, 20))
        .as("none runs out of turn, and defeats the batch")
        .noneMatch(place -> place.reached().isDone());
  }

  @Test
  void hastyCallersAmongThemselvesStayInABacklogThatAPatientOneHasJoined() {
    KeyWaitQueue leader = node("n1", running);
    List<KeyWaitQueue.Waiter> places = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      long time = i % 4 == 0 ? PATIENT : TimeUnit.SECONDS.toNanos(2);
      places.add(leader.join(KEY, running.nanos(), any -> true, time));
    }
    places.subList(0, 7).forEach(this::commitSlowly);

    assertThat(places.subList(8, 20)).noneMatch(place -> place.reached().isDone());
  }

  private void commitSlowly(KeyWaitQueue.Waiter served) {
    assertThat(served.reached()).isCompletedWithValue(null);
    clock.advance(Duration.ofMillis(200));
    served.leave(DONE, null);
  }

  @Test
  void oneSlowCommitRefusesNoCallInTheFirstHalfOfItsTime() {
    KeyWaitQueue leader = node("n1", running);
    KeyWaitQueue.Waiter slow = join(leader, running.nanos());
    KeyWaitQueue.Waiter next = join(leader, running.nanos());
    clock.advance(Duration.ofMillis(900));
    slow.leave(DONE, null);
    KeyWaitQueue.Waiter hasty =
        leader.join(KEY, running.nanos(), any -> true, TimeUnit.MILLISECONDS.toNanos(100));
    clock.advance(Duration.ofMillis(49));
    next.leave(DONE, null);
    assertThat(hasty.reached()).isCompletedWithValue(null);
  }

  @Test
  void aStopLetsAllCallersGoOn() {
    KeyWaitQueue leader = node("n1");
    assertThat(join(leader, 0).reached()).isDone();
    KeyWaitQueue.Waiter waiting = join(leader, 1);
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
      KeyWaitQueue other = nodes.get(peer);
      return other == null
          ? CompletableFuture.completedFuture(new PeerAnswer.Refused(Refusal.INVALID, "unknown"))
          : other.answer((PeerRequest.Turn) request, Owner.PROCESS);
    }

    @Override
    public UnreachableVoters absence() {
      return new UnreachableVoters(new TreeMap<>(), false);
    }
  }
}
