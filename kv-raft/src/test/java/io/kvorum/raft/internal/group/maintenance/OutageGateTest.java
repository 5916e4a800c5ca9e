// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.clock.GroupClock;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The first proposals of a leader whose clock is an hour ahead of the log. */
final class OutageGateTest {

  private static final long START = 1_000_000;
  private static final long NOW = START + 3_600_000;
  private static final byte[] SEAT = new LockKeys.SeatKey("lock", 0).encode();

  private final CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  private final Scheduler scheduler = new ManualClock().scheduler();
  private final OutageGate gate =
      new OutageGate(
          stalling(),
          () -> this.term,
          new GroupClock("n1", () -> NOW, () -> 0, new SkippedTime()),
          this::append,
          scheduler);

  /** Runs once, when the gate has begun to make a leap and has read the seats for it. */
  private Runnable meanwhile = () -> {};

  private int cursors;
  private long term = 1;
  private long index;

  @AfterEach
  void close() {
    scheduler.close();
    store.close();
  }

  @Test
  void aLeapThatAnotherThreadHasOvertakenCutsNoRenewedLockShort() {
    var _ = append(new MaintenanceCommand(Commands.of(raise()), LogTime.ofMillis(START)));
    var _ = append(new MaintenanceCommand(Commands.of(hold(2)), LogTime.ofMillis(START)));
    meanwhile =
        () -> {
          assertThat(propose(hold(60))).isCompletedExceptionally();
          assertThat(secondsLeft()).isEqualTo(2);
          assertThat(propose(hold(60))).isCompleted();
        };

    assertThat(propose(new Request.Clock(0))).isCompletedExceptionally();

    assertThat(secondsLeft()).isEqualTo(60);
    assertThat(propose(new Request.Clock(0))).isCompleted();
  }

  /* Each holder relies on its whole time to live: for it, no time has passed. */
  @ParameterizedTest
  @CsvSource({"4, 60", "60, 4", "20, 60", "60, 20"})
  void eachLeaseKeepsItsOwnTimeAcrossAStepWithoutALeader(int firstSeconds, int secondSeconds) {
    appendAt(START, raise());
    assertThat(appendAt(START, acquire(1, firstSeconds, "lock" + firstSeconds))).isTrue();
    assertThat(appendAt(START, acquire(2, secondSeconds, "lock" + secondSeconds))).isTrue();
    try (RaftBatch election = store.openRaftBatch()) {
      election.commit(new LogPosition(++term, ++index));
    }

    var _ = propose(new Request.Clock(0));
    assertThat(propose(new Request.Clock(0))).isCompleted();

    int rival = 10;
    for (int seconds : new TreeSet<>(List.of(firstSeconds, secondSeconds))) {
      long end = NOW + seconds * 1_000L;
      assertThat(appendAt(end - 500, acquire(rival++, 60, "lock" + seconds))).isFalse();
      appendAt(end + 500, new Request.Clock(0));
      assertThat(appendAt(end + 500, acquire(rival++, 60, "lock" + seconds)))
          .as("the lock of a dead holder, after one time to live")
          .isTrue();
    }
  }

  private static Request acquire(int lease, int seconds, String lock) {
    UUID id = new UUID(1, lease); // the order of the leases' keys
    LeaseStep step = new LeaseStep.Acquire(id, lock, 1, "holder", false, 0);
    return new Request.Lease(
        new LeaseBatch(id, 1, 0, seconds * 1_000L, "owner", List.of(step), false));
  }

  /* Returns whether the request has acquired a lock. */
  private boolean appendAt(long millis, Request request) {
    Reply reply =
        append(new MaintenanceCommand(Commands.of(request), LogTime.ofMillis(millis))).join();
    return reply.outcomes().get(0) instanceof Outcome.Leased leased
        && leased.reply().results().get(0).kind() == StepResult.Kind.HELD;
  }

  private static Request raise() {
    return new Request.RaiseLevel(Request.LEASE_LEVEL);
  }

  private static Request hold(long seconds) {
    return new Request.Write(List.of(Mutation.put(SEAT, new byte[1], Duration.ofSeconds(seconds))));
  }

  private long secondsLeft() {
    long expireAt = store.entriesAt(List.of(SEAT), store.lastCommitTs()).get(0).expireAt();
    return (LogTime.millisOf(expireAt) - NOW) / 1_000;
  }

  private CompletableFuture<Reply> propose(Request request) {
    return gate.propose(new MaintenanceCommand(Commands.of(request), 0));
  }

  private CompletableFuture<Reply> append(ProposalGate proposal) {
    long hint = proposal.clockHint() == 0 ? LogTime.ofMillis(NOW) : proposal.clockHint();
    Command command = Commands.decode(proposal.getContent()).withClockHint(hint);
    LogPosition position = new LogPosition(term, ++index);
    try (RaftBatch batch = store.openRaftBatch()) {
      List<Outcome> outcomes = new Interpreter(batch).interpret(position, command);
      batch.commit(position);
      return CompletableFuture.completedFuture(new Reply(position, false, outcomes));
    }
  }

  /* The first cursor tells whether a leap is needed, and the second one finds its seats. */
  private CheckpointableStore stalling() {
    return (CheckpointableStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {CheckpointableStore.class},
            (proxy, method, arguments) -> {
              Object result = method.invoke(store, arguments);
              if (method.getName().equals("openCursor") && ++cursors == 2) {
                meanwhile.run();
              }
              return result;
            });
  }
}
