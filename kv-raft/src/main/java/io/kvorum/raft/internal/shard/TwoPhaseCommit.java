// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.PreparedLimit;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.WriteResults;
import io.kvorum.raft.internal.runtime.Backoff;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.submit.PendingWrite;
import io.kvorum.raft.internal.txn.OpenTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Commits one transaction in several groups: all of it or nothing.
 *
 * <ol>
 *   <li>Each group prepares its part: it checks what was read, and locks what was read and written.
 *   <li>One of them, the coordinator, commits. From then on the transaction is committed.
 *   <li>The others, the participants, commit. Then the coordinator may forget the transaction.
 * </ol>
 *
 * When this node is lost in between, {@link TransactionRecovery} finishes its work.
 */
final class TwoPhaseCommit {

  /** How long the coordinator waits for the commit. Then the transaction is aborted. */
  static final Duration LOCK = Duration.ofSeconds(10);

  /** How long the caller waits at most for participants that are away. */
  private static final long PATIENCE_MILLIS = 500;

  private static final Duration SETTLE = Duration.ofSeconds(10);

  /** In this time a group ends many transactions. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  /** How long a transaction that holds locks waits for those of others. */
  private static final long LOCK_WAIT_MILLIS = 500;

  private static final Backoff BACKOFF = Backoff.ofMillis(1, 16);

  private final Map<Shard, OpenTransaction> parts;
  private final boolean isBlind;
  private final Deadline waitEnd;
  private final Shard coordinator;
  private final TransactionId id;
  private final Deadline deadline;
  private final long begun = Ticker.SYSTEM.nanos();
  private final AtomicLong preparedTs = new AtomicLong(); // the highest
  private final AtomicLong lifeMillis = new AtomicLong(Long.MAX_VALUE); // the shortest
  private volatile long coordinatorsTs; // when it was prepared there

  // guarded by this
  private @Nullable PendingWrite decision;
  private boolean givenUp;

  /**
   * @param parts at least two, one of which writes; in the order of the names of their groups
   * @param isBlind whether the body has learned nothing of the store
   */
  TwoPhaseCommit(Map<Shard, OpenTransaction> parts, boolean isBlind, Deadline deadline) {
    this.isBlind = isBlind;
    this.waitEnd = deadline.atMost(LOCK_WAIT_MILLIS);
    this.parts = new LinkedHashMap<>(parts);
    this.coordinator =
        parts.entrySet().stream()
            .filter(part -> !part.getValue().isReadOnly())
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseThrow();
    this.id = TransactionId.decidedBy(coordinator.number());
    this.deadline = deadline;
  }

  /**
   * Begins with the first step.
   *
   * @throws InvalidArgumentException if a part would write an expiry that is over, or no timestamp
   */
  GroupWrites.Submitted submit() {
    for (Map.Entry<Shard, OpenTransaction> part : parts.entrySet()) {
      OpenTransaction open = part.getValue();
      GroupWrites.Submitted tooOld = part.getKey().writes().makeReady(open, deadline);
      if (tooOld != null) {
        return GroupIds.ofAll(tooOld, part.getKey());
      }
    }
    CompletableFuture<Commit> commit =
        prepare()
            .thenCompose(
                refusal -> {
                  if (refusal != null) {
                    abort();
                    return CompletableFuture.failedFuture(refusal);
                  }
                  return decide();
                });
    return new GroupWrites.Submitted(deadline, this::giveUp, commit);
  }

  // ---- 1 -------------------------------------------------------------------------------------

  /* Completes with the first refusal; null if there is none. */
  private CompletableFuture<@Nullable Throwable> prepare() {
    return prepare(List.copyOf(parts.keySet()), 0);
  }

  /*
   * Prepares these parts at once. The transaction waits for a lock only while it holds all earlier
   * groups and no later one. All transactions have the same order of groups, so none waits in a circle,
   * and of two that meet, the one that has the first common group goes on.
   */
  private CompletableFuture<@Nullable Throwable> prepare(List<Shard> open, int retries) {
    List<CompletableFuture<Optional<Throwable>>> answers =
        open.stream().map(this::prepare).toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .<@Nullable Throwable>thenCompose(
            all -> {
              List<Optional<Throwable>> refusals =
                  answers.stream().map(CompletableFuture::join).toList();
              int first = (int) refusals.stream().takeWhile(Optional::isEmpty).count();
              if (first == open.size()) {
                return CompletableFuture.<@Nullable Throwable>completedFuture(null);
              }
              Throwable refusal = refusals.get(first).orElseThrow();
              List<Shard> rest = open.subList(first, open.size());
              boolean waits =
                  rest.size() < parts.size()
                      && refusals.stream()
                          .skip(first)
                          .allMatch(one -> one.orElse(null) instanceof KeyLockedException);
              CompletableFuture<Boolean> paused = new CompletableFuture<>();
              return waits
                      && coordinator
                          .scheduler()
                          .retry(BACKOFF, retries, waitEnd, () -> paused.complete(true))
                  ? Ticker.SYSTEM
                      .completeOnTimeout(
                          paused,
                          false,
                          LOCK_WAIT_MILLIS,
                          TimeUnit.MILLISECONDS) // the timer has closed
                      .<@Nullable Throwable>thenCompose(over -> prepare(rest, retries + 1))
                  : CompletableFuture.<@Nullable Throwable>completedFuture(refusal);
            });
  }

  private CompletableFuture<Optional<Throwable>> prepare(Shard shard) {
    TransactionRequest part = Objects.requireNonNull(parts.get(shard)).request();
    if (isBlind && shard.writes().hasLevel(Request.BLIND_LEVEL)) {
      part = part.startingAt(TransactionRequest.BLIND);
    }
    List<Long> participants =
        parts.keySet().stream().filter(this::isParticipant).map(Shard::number).toList();
    Request prepare =
        isParticipant(shard)
            ? new Request.Prepare(id, part, 0)
            : new Request.Prepare(id, part, LOCK.toMillis(), participants);
    return prepare(shard, prepare)
        .handle((reply, error) -> Optional.ofNullable(refusal(shard, reply, error)));
  }

  private CompletableFuture<Reply> prepare(Shard shard, Request prepare) {
    try {
      return shard.writes().carryOut(prepare, deadline).reply();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private boolean isParticipant(Shard shard) {
    return !shard.name().equals(coordinator.name());
  }

  private @Nullable Throwable refusal(
      Shard shard, @Nullable Reply reply, @Nullable Throwable error) {
    if (reply == null) {
      Throwable cause = error == null ? null : CompletionCause.of(error);
      return cause instanceof OutcomeUnknownException // of the prepare, which decides nothing
          ? new UnavailableException("a group did not answer in time; nothing was written", cause)
          : cause;
    }
    Outcome outcome = reply.outcomes().get(0);
    if (outcome instanceof Outcome.Prepared prepared) {
      long unused = preparedTs.accumulateAndGet(prepared.preparedTs(), Math::max);
      long unusedToo = lifeMillis.accumulateAndGet(prepared.lifeMillis(), Math::min);
      coordinatorsTs = isParticipant(shard) ? coordinatorsTs : prepared.preparedTs();
      return null;
    } else if (outcome instanceof Outcome.AlreadyAborted) {
      return WriteResults.startTooOld(0); // somebody has waited for its locks too long
    } else if (PreparedLimit.isReasonOf(outcome)) {
      return new OverloadedException(
          "group "
              + shard.name()
              + " has "
              + InterpreterLimits.PREPARED_TRANSACTIONS
              + " transactions over several groups under way, the limit; nothing was written",
          RETRY_AFTER);
    }
    try {
      Commit commit = WriteResults.commit(reply.position(), outcome);
      return new KvException("a part was committed before it was prepared: " + commit);
    } catch (RuntimeException e) {
      return e;
    }
  }

  private void abort() {
    for (Shard shard : parts.keySet()) {
      Object unused = LockResolver.tell(shard.access(), id, false, Deadline.after(SETTLE));
    }
  }

  // ---- 2 -------------------------------------------------------------------------------------

  private CompletableFuture<Commit> decide() {
    CompletableFuture<Reply> decided;
    synchronized (this) {
      if (givenUp) {
        abort();
        return CompletableFuture.failedFuture(
            new UnavailableException("nobody waits for the transaction any more", null));
      }
      try {
        decision = coordinator.writes().carryOut(new Request.Decide(id, decideBefore()), deadline);
        decided = decision.reply();
      } catch (RuntimeException e) {
        decided = CompletableFuture.failedFuture(e);
      }
    }
    return decided
        .exceptionallyCompose(error -> CompletableFuture.failedFuture(undecided(error)))
        .thenCompose(
            reply -> {
              Outcome outcome = reply.outcomes().get(0);
              if (outcome instanceof Outcome.Committed committed) {
                return tellParticipants(committed.commitTs(), reply.position());
              }
              abort(); // its locks have expired before, or what it has read
              return CompletableFuture.failedFuture(
                  WriteResults.startTooOld(coordinator.lastCommitTs()));
            });
  }

  /*
   * In the coordinator's time. Each group tells how long after its prepare nothing expires there that was
   * read. All have prepared since this began, however their clocks differ.
   */
  private long decideBefore() {
    long passed = TimeUnit.NANOSECONDS.toMillis(Ticker.SYSTEM.nanos() - begun) + 1;
    return LogTime.after(coordinatorsTs, Math.max(0, lifeMillis.get() - passed));
  }

  private Throwable undecided(Throwable error) {
    Throwable cause = CompletionCause.of(error);
    if (cause instanceof OutcomeUnknownException unknown) {
      return GroupIds.ofAll(unknown, coordinator);
    }
    abort(); // the commit is in no log, and never will be
    return cause;
  }

  // ---- 3 -------------------------------------------------------------------------------------

  /* Whoever reads looks for parts that are not told yet, so a participant that is away holds up none. */
  private CompletableFuture<Commit> tellParticipants(long decidedTs, LogPosition position) {
    List<CompletableFuture<Long>> told = new ArrayList<>();
    for (Shard shard : parts.keySet()) {
      if (isParticipant(shard)) {
        told.add(LockResolver.tell(shard.access(), id, true, Deadline.after(SETTLE)));
      }
    }
    long known = Math.max(decidedTs, preparedTs.get()); // who reads there looks for the rest
    CompletableFuture<Long> highest = CompletableFuture.completedFuture(known);
    for (CompletableFuture<Long> one : told) {
      highest = highest.thenCombine(one, Math::max);
    }
    CompletableFuture<Void> unused =
        highest.thenAccept(
            ts -> {
              Object unusedEnd =
                  LockResolver.urgently(
                      coordinator.access(), new Request.Settled(id), Deadline.after(SETTLE));
            });
    return deadline
        .ticker()
        .completeOnTimeout(
            highest.exceptionally(error -> known).copy(),
            known,
            Math.min(PATIENCE_MILLIS, deadline.remainingMillis() / 2),
            TimeUnit.MILLISECONDS)
        .thenApply(ts -> new Commit(ts, position));
  }

  private synchronized KvException giveUp(String why, @Nullable Throwable cause) {
    givenUp = true;
    KvException end =
        decision == null
            ? new UnavailableException(why + "; nothing was written", cause)
            : decision.giveUp(why, cause);
    return end instanceof OutcomeUnknownException unknown
        ? GroupIds.ofAll(unknown, coordinator)
        : end;
  }
}
