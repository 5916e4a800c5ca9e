// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static io.kvorum.raft.internal.group.watch.WatchedStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.watch.ChangeWait;
import io.kvorum.raft.internal.group.watch.IdleWatches;
import io.kvorum.raft.internal.group.watch.WatchedStore;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.node.service.Caller;
import io.kvorum.raft.internal.node.service.Callers;
import io.kvorum.raft.internal.node.service.FeedCalls;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client's feed and a member's, in one thread. */
final class RemoteFeedTest {

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final WatchedStore store = new WatchedStore();
  private final Queue<Runnable> requests = new ArrayDeque<>();
  private final Queue<Runnable> answers = new ArrayDeque<>();
  private final List<Runnable> tasks = new ArrayList<>();
  private final IdleWatches idle = store.idleWatches(tasks::add, clock);
  private final FeedCalls member =
      new FeedCalls(idle::feed, store.waiters, Duration.ofHours(1), tasks::add, scheduler);
  private final Callers callers = new Callers(this::answer);
  private String leader = "n1";
  private final Failover members = ThreeMembers.that(this::send, () -> leader, scheduler);
  private final RemoteFeed feed = new RemoteFeed(members);
  private Caller connection = callers.accept(PeerIdentity.TRUSTED);
  private boolean isOldMember;
  private StatusProto.@Nullable Type refusal;
  private int sent;
  private String lastAsked = "";

  @AfterEach
  void close() {
    store.close();
  }

  private CompletableFuture<PeerAnswer> answer(Addressed request, Caller caller) {
    CallProto call = ((PeerRequest.Call) request.request()).call();
    ReadProto read = call.getTime();
    return (read.hasFeed() && !isOldMember
            ? member.answer(caller, read)
            : store
                .waiters
                .awaitTimestamp(read.getValue())
                .thenApply(ts -> ResultProto.newBuilder().setTimestamp(ts).build()))
        .thenApply(PeerAnswer.Result::new);
  }

  private CompletableFuture<PeerAnswer> send(String to, CallProto call) {
    sent++;
    lastAsked = to;
    if (refusal != null) {
      return CompletableFuture.completedFuture(new PeerAnswer.Refused(refusal, "not now"));
    }
    Caller over = connection;
    CompletableFuture<PeerAnswer> end = new CompletableFuture<>();
    Runnable disown = over.own(() -> end.completeExceptionally(new KvException("connection lost")));
    requests.add(() ->
        scheduler.watch(
            over.answer(new Addressed(null, null, new PeerRequest.Call(call)))
                .exceptionally(PeerAnswer.Refused::of)
                .thenAccept(answer ->
                    answers.add(() -> {
                      disown.run();
                      end.complete(answer);
                    }))));
    return end;
  }

  private void loseConnection() {
    Caller lost = connection;
    connection = callers.accept(PeerIdentity.TRUSTED);
    lost.end();
  }

  private void settle() {
    while (!requests.isEmpty() || !answers.isEmpty() || !tasks.isEmpty()) {
      Optional.ofNullable(requests.poll()).ifPresent(Runnable::run);
      Optional.ofNullable(answers.poll()).ifPresent(Runnable::run);
      if (!tasks.isEmpty()) {
        tasks.remove(0).run();
      }
    }
  }

  private void pass(int seconds) {
    for (int i = 0; i < 10 * seconds; i++) {
      settle();
      clock.advance(Duration.ofMillis(100));
    }
    settle();
  }

  private ChangeWait watch(String key) {
    return feed.awaitChange(
        KeyRange.only(bytes(key)), members.reached(store.waiters.lastCommitTs()));
  }

  private List<ChangeWait> watches(int count) {
    store.put("other", "first");
    List<ChangeWait> waits = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      waits.add(watch("w/" + i));
    }
    settle();
    return waits;
  }

  @Test
  void idleWatchesShareOnePollThatOnlyTheirKeysEnd() {
    List<ChangeWait> waits = watches(5_000);
    sent = 0;
    long beside = 0;
    for (int i = 0; i < 100; i++) {
      beside = store.put("other", "v");
      settle();
    }
    assertThat(sent).isZero();
    pass(9);
    assertThat(sent).isEqualTo(3);
    assertThat(waits.get(0).quietTo().getAsLong()).isEqualTo(beside);

    store.put("w/7", "v");
    settle();
    assertThat(waits).filteredOn(wait -> wait.woken().isDone()).containsExactly(waits.get(7));

    waits.forEach(wait -> wait.woken().cancel(false));
    pass(6);
    sent = 0;
    pass(9);
    assertThat(sent).isZero();
  }

  @Test
  void oneMessageBringsTheProgressOfAllWatches() {
    List<ChangeWait> waits = watches(100);
    long interval = Duration.ofMillis(500).toNanos();
    long first = store.waiters.lastCommitTs();
    List<CompletableFuture<?>> due = new ArrayList<>();
    waits.forEach(wait -> due.add(wait.progress().beyond(first, interval)));
    pass(2);
    sent = 0;
    pass(9);
    assertThat(sent).isEqualTo(3); // as without progress
    assertThat(due).noneMatch(CompletableFuture::isDone);

    long second = store.put("other", "v");
    settle();
    assertThat(due).allMatch(CompletableFuture::isDone);

    due.clear();
    sent = 0;
    waits.forEach(wait -> due.add(wait.progress().beyond(second, interval)));
    long third = store.put("other", "v");
    settle();
    assertThat(due).noneMatch(CompletableFuture::isDone);
    pass(1);
    assertThat(due).allMatch(CompletableFuture::isDone);
    assertThat(sent).isOne();
    assertThat(waits).allMatch(one -> one.quietTo().getAsLong() == third && !one.woken().isDone());
  }

  @Test
  void anOldMemberWakesAllWatchesByOnePoll() {
    isOldMember = true;
    assertThat(watches(100)).allMatch(wait -> wait.woken().isDone());
    sent = 0;
    List<ChangeWait> waits = List.of(watch("a"), watch("b"), watch("c"));
    settle();
    assertThat(sent).isOne();
    assertThat(waits).noneMatch(wait -> wait.woken().isDone());
    long put = store.put("a", "v");
    settle();
    assertThat(waits).allMatch(wait -> wait.woken().isDone() && wait.quietTo().getAsLong() < put);
  }

  @Test
  void watchesBeyondTheBudgetGoOnWithoutAFilter() {
    store.put("other", "first");
    List<ChangeWait> waits = new ArrayList<>();
    for (int i = 0; i < 150; i++) {
      waits.add(watch("k".repeat(60_000) + i));
    }
    settle();
    assertThat(waits).allMatch(wait -> wait.woken().isDone());
    ChangeWait next = watch("a");
    pass(1);
    assertThat(next.woken()).isNotDone();
    store.put("other", "v");
    settle();
    assertThat(next.woken()).isCompleted();
  }

  @Test
  void aWatchOutlivesTheWatermarkAndItsConnection() {
    ChangeWait wait = watches(1).get(0);
    long passed = store.put("other", "v");
    pass(3);
    store.apply(new Request.Watermark(passed), new Request.Clock(0));
    loseConnection();
    pass(1);
    assertThat(wait.woken()).isNotDone();
    long put = store.put("w/0", "v");
    settle();
    assertThat(wait.woken()).isCompleted();
    assertThat(wait.quietTo().getAsLong()).isBetween(passed, put - 1);
  }

  @Test
  void aProcessThatOnlyWatchesLeavesADeposedLeaderThatStillAnswers() {
    ChangeWait wait = watches(1).get(0);
    pass(4);
    assertThat(lastAsked).isEqualTo("n1");

    leader = "n2";
    pass(15);

    assertThat(lastAsked).isEqualTo("n2");
    assertThat(wait.woken()).isNotDone();
    store.put("w/0", "v");
    settle();
    assertThat(wait.woken()).isCompleted();
  }

  /** The first refusal has the search for a member pause, the second one the feed itself. */
  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "INVALID_ARGUMENT"})
  void aNewLeaderWakesAWatchWithoutAPause(StatusProto.Type meanwhile) {
    ChangeWait wait = watches(1).get(0);
    leader = "none";
    refusal = meanwhile;
    loseConnection();
    pass(2);
    store.put("w/0", "v");
    settle();

    leader = "n2";
    refusal = null;
    clock.advance(Duration.ZERO);
    settle();
    assertThat(wait.woken()).isNotDone();

    assertThat(members.leaderCache().askFirst()).isCompleted();
    clock.advance(Duration.ZERO);
    settle();
    assertThat(wait.woken()).isCompleted();
    assertThat(lastAsked).isEqualTo("n2");
  }

  @Test
  void aWaitForATimestampEndsThePollOfIdleWatches() {
    assertThat(watches(1)).isNotEmpty();
    CompletableFuture<Long> next = feed.awaitTimestamp(store.waiters.lastCommitTs() + 1);
    settle();
    long put = store.put("other", "v");
    settle();
    assertThat(next).isCompletedWithValue(put);
  }

  @Test
  void noOrderOfMessagesAndLossesSkipsACommit() {
    Random random = new Random(1);
    Map<String, ChangeWait> waits = new TreeMap<>();
    Map<String, Long> firstCommit = new HashMap<>(); // since the wait began
    store.put("other", "first");
    int woken = 0;
    for (int step = 1; step <= 20_000; step++) {
      String key = "k" + random.nextInt(20);
      ChangeWait wait = waits.get(key);
      switch (random.nextInt(12)) {
        case 0 -> firstCommit.putIfAbsent(key, store.put(key, "v"));
        case 1 -> store.put("other", "v");
        case 2, 3 -> {
          if (wait == null || wait.woken().isDone()) {
            woken += wait != null && !wait.woken().isCancelled() ? 1 : 0;
            waits.put(key, watch(key));
            firstCommit.remove(key);
          } else if (random.nextInt(8) == 0) {
            wait.woken().cancel(false);
          }
        }
        case 4, 5 -> Optional.ofNullable(requests.poll()).ifPresent(Runnable::run);
        case 6, 7 -> Optional.ofNullable(answers.poll()).ifPresent(Runnable::run);
        case 8 -> clock.advance(Duration.ofMillis(random.nextInt(100)));
        default -> {
          if (random.nextInt(200) == 0) {
            loseConnection();
          } else if (!tasks.isEmpty()) {
            tasks.remove(random.nextInt(tasks.size())).run();
          }
        }
      }
      boolean isSettled = step % 500 == 0;
      if (isSettled) {
        pass(1);
      }
      waits.forEach((name, one) -> {
        Long commit = firstCommit.get(name);
        if (commit != null) {
          assertThat(one.quietTo().getAsLong()).isLessThan(commit);
          assertThat(one.woken().isDone() || !isSettled).isTrue();
        }
      });
    }
    assertThat(woken).isGreaterThan(500);
  }
}
