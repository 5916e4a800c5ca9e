// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.apply.NamedHolders;
import io.kvorum.fsm.apply.UnappliedEntries;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.ScriptedNetwork;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The leader of term 1, at moments that a simulation does not reach. */
class LoneLeaderTest {

  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration RETENTION = Duration.ofSeconds(10);
  private static final ReadOptions STALE = ReadOptions.stale(Duration.ofMinutes(1));

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  private final RaftGroup server = leader();
  private final PeerLinks links =
      new ScriptedNetwork(clock, (peer, question) -> new CompletableFuture<>())
          .links("a", List.of());
  private final ReadIndexes indexes =
      new ReadIndexes(server, links, scheduler, asker -> OptionalLong.empty());
  private final AppliedWaiters applied = new AppliedWaiters(new LogPosition(1, 0), 10);
  private final UnappliedEntries unapplied = new UnappliedEntries(store);
  private final ReadTimestamps reads =
      new ReadTimestamps(
          server,
          indexes,
          new ReadLease(
              server, indexes, applied, unapplied, links, scheduler, "", false, () -> false),
          new ReadCounters(),
          new BoundedWaits(applied, scheduler, () -> new KvException("closed")),
          unapplied,
          new ForkCheck(store),
          (ts, deadline) -> new CompletableFuture<>(),
          Runnable::run,
          RETENTION);
  private long commitIndex = 1;
  private Duration pause = Duration.ZERO; // once, after the commit index was taken

  @AfterEach
  void close() {
    store.close();
  }

  /** Its group may be of a level whose releases cannot apply such an entry. */
  @Test
  void electedWhileItInstallsACheckpointItNamesNoHolders() {
    NamedHolders holders = new NamedHolders(store);
    holders.pause();

    assertThat(proposalsAfter(holders)).isEmpty();
  }

  @Test
  void itTakesTheHoldersOfAnEarlierLeaderOutOfTheLog() {
    NamedHolders holders = new NamedHolders(store);
    holders.restart(0);
    Request named = new Request.ReadLeaseHolders(0, List.of("b"));
    holders.note(1, Commands.stamp(Commands.of(named), 1, named.level()));

    assertThat(proposalsAfter(holders)).containsExactly(new Request.ReadLeaseHolders(1, List.of()));
  }

  private List<Request> proposalsAfter(NamedHolders earlier) {
    List<Request> proposed = new ArrayList<>();
    ReadLeaseGrants grants =
        new ReadLeaseGrants(
            server,
            earlier,
            indexes,
            request -> {
              proposed.add(request);
              return new CompletableFuture<>();
            },
            links,
            scheduler,
            new ReadCounters());
    assertThat(grants.highest(1)).isNegative();
    clock.advance(SECOND);
    assertThat(grants.highest(1)).isEqualTo(Long.MAX_VALUE);
    return proposed;
  }

  @Test
  void aPauseInALeaseReadCountsTowardsTheAgeOfStaleReads() {
    pause = SECOND.multipliedBy(2);
    CompletableFuture<Long> paused = find(ReadOptions.lease());
    commitIndex = 2; // during the pause
    applied.advance(new LogPosition(1, 1), 11);
    assertThat(paused).isCompletedWithValue(11L);

    assertThat(find(ReadOptions.stale(SECOND.multipliedBy(3)))).isCompletedWithValue(11L);
    CompletableFuture<Long> recent = find(ReadOptions.stale(SECOND));
    applied.advance(new LogPosition(1, 2), 12);
    clock.advance(SECOND);

    assertThat(recent).isCompletedWithValue(12L);
  }

  @Test
  void aStaleReadWaitsForTheEntriesThatAGetHasPassed() {
    getBesideAnUnappliedWrite();
    CompletableFuture<Long> stale = find(STALE);
    applied.advance(new LogPosition(1, 1), 11);
    assertThat(stale).isCompletedWithValue(11L);
  }

  @Test
  void aStaleReadAnswersWithoutEntriesThatDoNotCome() {
    getBesideAnUnappliedWrite();
    CompletableFuture<Long> stale = find(STALE);
    CompletableFuture<Long> hurried =
        reads.find(ReadKeys.all(), STALE, scheduler.deadline(Duration.ofMillis(100)));
    clock.advance(Duration.ofMillis(60));
    assertThat(hurried).isCompletedWithValue(10L);
    clock.advance(SECOND);
    assertThat(stale).isCompletedWithValue(10L);
    assertThat(find(STALE)).as("later reads do not wait again").isCompletedWithValue(10L);
  }

  @Test
  void aStaleReadMayHaveLessThanAMillisecondToWait() {
    getBesideAnUnappliedWrite();
    CompletableFuture<Long> hurried =
        reads.find(ReadKeys.all(), STALE, scheduler.deadline(Duration.ofMillis(1)));
    clock.advance(Duration.ofMillis(500).minusNanos(1));
    CompletableFuture<Long> late = find(STALE);
    clock.advance(Duration.ofMillis(2));

    assertThat(hurried).isCompletedWithValue(10L);
    assertThat(late).isCompletedWithValue(10L);
  }

  private void getBesideAnUnappliedWrite() {
    commitIndex = 0;
    CompletableFuture<Long> first = find(STALE);
    clock.advance(SECOND);
    assertThat(first).isCompletedWithValue(10L);
    unapplied.applied(applied.applied());
    unapplied.note(
        new LogPosition(1, ++commitIndex),
        Commands.write(List.of(Mutation.delete(new byte[] {1}))));
    assertThat(
            reads.findNarrow(
                ReadKeys.of(new byte[] {2}), ReadOptions.lease(), scheduler.deadline(SECOND)))
        .isCompleted();
  }

  @Test
  void aStateThatTookTheRetentionToReachIsNotRead() {
    CompletableFuture<Long> read = find(ReadOptions.lease());
    clock.advance(RETENTION);
    commitIndex = 2;
    applied.advance(new LogPosition(1, 1), 11);
    applied.advance(new LogPosition(1, 2), 12);
    assertThat(read).isCompletedWithValue(12L);
  }

  private CompletableFuture<Long> find(ReadOptions options) {
    return reads.find(ReadKeys.all(), options, scheduler.deadline(Duration.ofMinutes(1)));
  }

  private Voters voters() {
    Duration due = pause;
    pause = Duration.ZERO;
    clock.advance(due);
    return new Voters(Set.of("a"), Set.of());
  }

  private RaftGroup leader() {
    return (RaftGroup)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftGroup.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "self" -> "a";
                  case "term" -> 1L;
                  case "isElected", "isReadyLeader" -> true;
                  case "commitIndex" -> commitIndex;
                  case "voters" -> voters();
                  case "commitLimitRose" -> null;
                  case "electionMinMillis", "electionMaxMillis" -> 1_000;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
