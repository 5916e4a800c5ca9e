// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class GroupLevelTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final PeerAnswer THIS_RELEASE = new PeerAnswer.Clock(0, FeatureLevel.NEWEST);

  private final CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final Map<String, CompletableFuture<PeerAnswer>> others = new ConcurrentHashMap<>();
  private final Map<String, Integer> releases = new ConcurrentHashMap<>();
  private Optional<String> leader = Optional.of("n1");
  private GroupLevel level = of(FeatureLevel.FLOOR, GroupLevel.Limit.NONE);

  private GroupLevel of(int floor, GroupLevel.Limit limit) {
    return new GroupLevel(
        "n1",
        floor,
        () -> FeatureLevel.of(store),
        limit,
        others::keySet,
        this::answerOf,
        () -> leader,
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
              new UUID(0, 0),
              peer,
              Objects.requireNonNull(releases.get(peer)),
              new TreeMap<>(),
              ""));
    }
    return Objects.requireNonNull(others.get(peer)).copy();
  }

  private CompletableFuture<?> raise(int to) {
    List<Request> steps =
        to < Request.HISTORY_LEVEL
            ? List.of(new Request.RaiseLevel(to))
            : List.of(new Request.BeginHistory(new UUID(1, 1), 0), new Request.RaiseLevel(to));
    LogPosition next = new LogPosition(1, store.appliedPosition().index() + 1);
    try (RaftBatch batch = store.openRaftBatch()) {
      assertThat(new Interpreter(batch).interpret(next, new Command(0, steps)))
          .hasSameSizeAs(steps);
      batch.commit(next);
    }
    return CompletableFuture.completedFuture(null);
  }

  private int levelAfterAWhile() {
    clock.advance(TIMEOUT);
    return FeatureLevel.of(store);
  }

  private void holds(String peer, int allowed, int known) {
    answers(peer, new PeerAnswer.Clock(0, allowed));
    releases.put(peer, known);
  }

  @Test
  void risesToTheFloorDespiteHoldsAndAbsentMembers() {
    holds("n2", 2, 5);
    others.put("n3", CompletableFuture.failedFuture(new IOException("away")));
    answers("n4", PeerAnswer.Refused.accessDenied(StatusProto.Type.INVALID_ARGUMENT, "no member"));
    level = of(FeatureLevel.FLOOR, new GroupLevel.Limit.Hold(1));
    assertThat(level.obstacleTo(1)).containsInstanceOf(UnavailableException.class);
    level.start();
    assertThat(levelAfterAWhile()).isEqualTo(5);
    assertThat(level.obstacleTo(5)).isEmpty();
  }

  @Test
  void onlyALeaderRaises() {
    holds("n2", 2, 5);
    leader = Optional.empty();
    level.start();
    assertThat(levelAfterAWhile()).isOne();
    leader = Optional.of("n2");
    assertThat(levelAfterAWhile()).isOne();
    leader = Optional.of("n1");
    assertThat(levelAfterAWhile()).isEqualTo(5);
  }

  @Test
  void namesTheRunningMembersThatWouldStopAtTheFloor() {
    holds("n2", 3, 4);
    answers("n3", PeerAnswer.Refused.OTHER_PROTOCOL);
    others.put("n4", CompletableFuture.failedFuture(new IOException("away")));
    level.start();
    assertThat(levelAfterAWhile()).isOne();
    assertThat(level.obstacles()).isEqualTo("n2 runs an older version, n3 runs an older version");
    assertThat(level.obstacleTo(1).orElseThrow())
        .isInstanceOfSatisfying(
            UpgradeIncompleteException.class,
            e -> assertThat(e.members()).containsExactly("n2", "n3"));
    List.of("n2", "n3").forEach(peer -> answers(peer, THIS_RELEASE));
    assertThat(levelAfterAWhile()).isEqualTo(5);
  }

  @Test
  void aNewGroupOfThisReleasePassesTheFloorInOneEntry() {
    answers("n2", THIS_RELEASE);
    long before = store.appliedPosition().index();
    level.start();
    assertThat(levelAfterAWhile()).isEqualTo(FeatureLevel.NEWEST);
    assertThat(store.appliedPosition().index()).isEqualTo(before + 1);
  }

  @Test
  void aMemberOfTheLastReleaseKeepsItsGroupAtTheFloor() {
    holds("n2", 5, 5);
    level.start();
    assertThat(levelAfterAWhile()).isEqualTo(5);
    assertThat(level.obstacles()).isEqualTo("n2 runs an older version");
    answers("n2", THIS_RELEASE);
    assertThat(levelAfterAWhile()).isEqualTo(6);
  }

  @Test
  void risesAboveTheFloorOnceAllMembersAllowIt() {
    level = of(2, GroupLevel.Limit.NONE);
    holds("n2", 3, 5);
    others.put("n3", CompletableFuture.failedFuture(new IOException("away")));
    level.start();
    assertThat(levelAfterAWhile()).isEqualTo(2);
    assertThat(level.obstacles()).isEqualTo("n2 holds level 3, n3 does not answer");
    answers("n3", THIS_RELEASE);
    assertThat(levelAfterAWhile()).isEqualTo(3);
    assertThat(level.obstacleTo(4).orElseThrow()).hasMessageContaining("n2 holds level 3; raise");
  }

  @Test
  void anOperatorOverridesAHoldButNotAnOlderRelease() {
    level = of(2, new GroupLevel.Limit.Hold(2));
    holds("n2", 3, 3);
    level.start();
    assertThat(levelAfterAWhile()).isEqualTo(2);
    assertThatThrownBy(() -> level.raise(4, scheduler.deadline(TIMEOUT)))
        .isInstanceOfSatisfying(
            UpgradeIncompleteException.class, e -> assertThat(e.members()).containsExactly("n2"));
    level.raise(3, scheduler.deadline(TIMEOUT));
    assertThat(FeatureLevel.of(store)).isEqualTo(3);
  }

  @Test
  void aFurtherGroupFollowsTheFirstOneAboveTheFloor() {
    AtomicInteger first = new AtomicInteger(1);
    GroupLevel ofFirst =
        new GroupLevel(
            "n1",
            2,
            first::get,
            GroupLevel.Limit.NONE,
            Set::of,
            this::answerOf,
            Optional::empty,
            this::raise,
            scheduler);
    answers("n2", THIS_RELEASE);
    level = of(2, new GroupLevel.Limit.Follow(ofFirst));
    level.start();
    for (int next = 1; next <= FeatureLevel.NEWEST; next++) {
      first.set(next);
      assertThat(levelAfterAWhile()).isEqualTo(Math.max(2, next));
      assertThat(level.allowed()).isEqualTo(Math.max(2, next));
    }
  }
}
