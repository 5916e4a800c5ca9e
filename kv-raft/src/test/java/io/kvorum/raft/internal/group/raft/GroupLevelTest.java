// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Refusal;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class GroupLevelTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final PeerAnswer FIRST_RELEASE = new PeerAnswer.Refused(Refusal.INVALID, "?");
  private static final PeerAnswer THIS_RELEASE = new PeerAnswer.Clock(0, FeatureLevel.NEWEST);

  private final CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final Map<String, CompletableFuture<PeerAnswer>> others = new ConcurrentHashMap<>();
  private final Map<String, Integer> releases = new ConcurrentHashMap<>();
  private GroupLevel level = of(GroupLevel.Limit.NONE);

  private GroupLevel of(GroupLevel.Limit limit) {
    return new GroupLevel(
        "n1",
        () -> FeatureLevel.of(store),
        limit,
        others::keySet,
        this::answerOf,
        () -> true,
        this::raise,
        scheduler);
  }

  @AfterEach
  void close() {
    scheduler.close();
    store.close();
  }

  private void answers(String peer, PeerAnswer answer) {
    others.put(peer, CompletableFuture.completedFuture(answer));
  }

  private CompletableFuture<PeerAnswer> answerOf(String peer, PeerRequest question) {
    if (question instanceof PeerRequest.AskMembers) {
      return CompletableFuture.completedFuture(
          new PeerAnswer.Members(
              new UUID(0, 0), peer, Objects.requireNonNull(releases.get(peer)), new TreeMap<>()));
    }
    return Objects.requireNonNull(others.get(peer)).copy();
  }

  private CompletableFuture<?> raise(int to) {
    List<Request> steps =
        IntStream.rangeClosed(1, to).<Request>mapToObj(Request.RaiseLevel::new).toList();
    LogPosition next = new LogPosition(1, store.appliedPosition().index() + 1);
    try (RaftBatch batch = store.openRaftBatch()) {
      assertThat(new Interpreter(batch).interpret(next, new Command(0, steps))).hasSize(to);
      batch.commit(next);
    }
    return CompletableFuture.completedFuture(null);
  }

  /* The call must have ended when its timeout has passed. */
  private void reach() {
    CompletableFuture<Void> reached = level.reach(2, scheduler.deadline(TIMEOUT));
    clock.advance(TIMEOUT);
    assertThat(reached).isDone();
    reached.join();
  }

  @Test
  void isRaisedOnceAllMembersCan() {
    answers("n2", THIS_RELEASE);
    answers("n3", FIRST_RELEASE);
    others.put("n4", CompletableFuture.failedFuture(new IOException("away")));
    level.start();
    assertThatThrownBy(this::reach)
        .cause()
        .isInstanceOfSatisfying(
            UpgradeIncompleteException.class,
            e -> assertThat(e.members()).containsExactly("n3", "n4"))
        .hasMessageContaining("n3 runs version 0.1, n4 does not answer");
    assertThat(FeatureLevel.of(store)).isEqualTo(FeatureLevel.FIRST);

    answers("n3", THIS_RELEASE);
    answers("n4", THIS_RELEASE);
    reach();
    assertThat(FeatureLevel.of(store)).isEqualTo(FeatureLevel.NEWEST);
  }

  @Test
  void tellsAHoldFromAnOlderRelease() {
    answers("n2", new PeerAnswer.Clock(0, 1));
    releases.put("n2", FeatureLevel.NEWEST);
    answers("n3", new PeerAnswer.Clock(0, 2));
    releases.put("n3", 2);
    level.start();
    assertThatThrownBy(this::reach).cause().hasMessageContaining("n2 holds level 1; raise");
    assertThat(level.obstacles()).isEqualTo("n2 holds level 1, n3 runs an older version");

    assertThatThrownBy(() -> level.raise(3, scheduler.deadline(TIMEOUT)))
        .isInstanceOfSatisfying(
            UpgradeIncompleteException.class, e -> assertThat(e.members()).containsExactly("n3"));
    assertThat(FeatureLevel.of(store)).isEqualTo(1);
    level.raise(2, scheduler.deadline(TIMEOUT));
    assertThat(FeatureLevel.of(store)).isEqualTo(2);
  }

  @Test
  void risesToItsOwnHoldAndNoFurther() {
    answers("n2", THIS_RELEASE);
    level = of(new GroupLevel.Limit.Hold(2));
    level.start();
    reach();
    assertThat(FeatureLevel.of(store)).isEqualTo(2);
    assertThat(level.allowed()).isEqualTo(2);
    assertThat(level.obstacles()).isEqualTo("n1 holds level 2");
  }

  @Test
  void aFurtherGroupFollowsTheFirstOne() {
    AtomicInteger first = new AtomicInteger(1);
    answers("n2", THIS_RELEASE);
    level =
        of(
            new GroupLevel.Limit.Follow(
                GroupLevel.remote(
                    first::get, Set::of, (peer, request) -> new CompletableFuture<>(), scheduler)));
    level.start();
    for (int next = 1; next <= FeatureLevel.NEWEST; next++) {
      first.set(next);
      clock.advance(TIMEOUT);
      assertThat(FeatureLevel.of(store)).isEqualTo(next);
      assertThat(level.allowed()).isEqualTo(next);
    }
  }

  private boolean hasOrGetsTheSecond(Runnable awaitLeader) {
    return level.hasOrGets(2, scheduler.deadline(Duration.ofMinutes(1)), awaitLeader);
  }

  @Test
  void theWaitForALevelBeginsWithTheLeader() {
    others.put("n2", CompletableFuture.failedFuture(new IOException("away")));
    level.start();
    Runnable lateStart =
        () -> {
          clock.advance(Duration.ofMinutes(1));
          answers("n2", THIS_RELEASE);
        };
    assertThat(hasOrGetsTheSecond(lateStart)).isTrue();
  }

  @Test
  void aLevelThatDoesNotComeIsAwaitedOnce() {
    answers("n2", FIRST_RELEASE);
    level.start();
    assertThat(level.hasOrGets(2, scheduler.deadline(Duration.ofMillis(100)), () -> {})).isFalse();
    assertThat(clock.epochMillis()).isEqualTo(100);
    for (int i = 0; i < 2; i++) {
      assertThat(hasOrGetsTheSecond(() -> fail("a second wait for the leader"))).isFalse();
      assertThat(clock.epochMillis()).isEqualTo(GroupLevel.RISE.toMillis());
    }
  }

  @Test
  void aLevelThatThisNodeHoldsBackIsNotAwaited() {
    level = of(new GroupLevel.Limit.Hold(1));
    assertThat(hasOrGetsTheSecond(() -> fail("a wait"))).isFalse();
  }

  @Test
  void blamesNobodyWhenAllCanAndNobodyLeads() {
    assertThat(level.has(1)).isTrue();
    assertThatThrownBy(this::reach).hasCauseInstanceOf(UnavailableException.class);
    level.start();
    reach();
  }
}
