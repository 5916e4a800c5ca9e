// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.commits;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.PreparedLimit;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.WriteResults;
import io.kvorum.raft.internal.client.txn.Committer;
import io.kvorum.raft.internal.client.txn.TransactionPart;
import io.kvorum.raft.internal.cluster.shard.routes.GroupIds;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.group.write.PendingWrite;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Commits one transaction in several groups: all of it or nothing.
 *
 * <ol>
 *   <li>Each group prepares its part: it validates the reads, and locks the keys that were read or
 *       written.
 *   <li>One group, the coordinator, commits. From then on the transaction is committed.
 *   <li>The others, the participants, commit. Then the coordinator may forget the transaction.
 * </ol>
 *
 * As a rule the coordinator skips the first step, and checks its part in the request that decides.
 * The deadline ends only the caller's wait: this process still ends the transaction in all groups.
 * When the process is lost in between, {@link TransactionRecovery} finishes its work.
 */
final class TwoPhaseCommit {

  /** How long the coordinator waits for the commit. Then the transaction is aborted. */
  static final Duration LOCK = Duration.ofSeconds(10);

  /** How long a group is told of the end of a transaction. */
  static final Duration SETTLE = Duration.ofSeconds(10);

  /** How long a caller that needs no timestamp waits at most for participants that are away. */
  private static final long TIMEOUT_MILLIS = 500;

  /** In this time a group ends many transactions. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  /** How long a transaction that holds locks waits for the locks of other transactions. */
  private static final long LOCK_WAIT_MILLIS = 500;

  /** The coordinator prepares like the others if its last known commit is older. */
  private static final long RECENT_MILLIS = 2_000;

  /** The coordinator also prepares if a value that was read may expire sooner. */
  private static final long LONG_LIFE_MILLIS = 8_000;

  private static final Backoff BACKOFF = Backoff.ofMillis(1, 16);

  private final Map<Shard, TransactionRequest> parts;
  private final Function<Shard, TransactionPart> runs;
  private final List<Shard> groups; // in the order of locking
  private final Shard coordinator;
  private final List<Shard> participants;
  private final boolean needsTimestamp;
  private final Consumer<Outcome> refused;
  private final SettledBatches settled;
  private final OpenCommits underWay;
  private final TransactionId id;
  private final Deadline deadline;
  private final Deadline waitEnd;
  private final long earlierTs; // of the coordinator, before any group has prepared
  private final long begun;
  private final AtomicLong lifeMillis = new AtomicLong(Long.MAX_VALUE); // the shortest
  private final Map<String, Long> preparedTs = new ConcurrentHashMap<>();
  private final Set<String> mayBePrepared = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Boolean> sent = new CompletableFuture<>();
  private final CompletableFuture<Boolean> inDoubt = new CompletableFuture<>();
  private volatile long coordinatorsTs; // when it was prepared there; 0: it is not
  private final Object mutex = new Object();

  // guarded by mutex
  private @Nullable PendingWrite decision;
  private boolean givenUp;

  /**
   * @param parts at least two; in the order of locking, which is by falling names of their groups
   * @param runs gives the part of the run in a group
   * @param needsTimestamp whether the caller is told the commit
   * @param refused is called with the outcome with which a group has ended the transaction
   */
  TwoPhaseCommit(
      Map<Shard, TransactionRequest> parts,
      Function<Shard, TransactionPart> runs,
      boolean needsTimestamp,
      Consumer<Outcome> refused,
      SettledBatches settled,
      OpenCommits underWay,
      Deadline deadline) {
    this.begun = deadline.ticker().nanos();
    this.parts = new LinkedHashMap<>(parts);
    this.runs = runs;
    this.groups = List.copyOf(parts.keySet());
    Shard lastWriter =
        parts.entrySet().stream()
            .filter(part -> !part.getValue().writesNothing())
            .map(Map.Entry::getKey)
            .reduce((earlier, later) -> later)
            .orElse(groups.get(groups.size() - 1)); // its updates have changed nothing
    this.coordinator = lastWriter;
    this.participants =
        groups.stream().filter(shard -> !shard.name().equals(lastWriter.name())).toList();
    this.needsTimestamp = needsTimestamp;
    this.refused = refused;
    this.settled = settled;
    this.underWay = underWay;
    this.id = TransactionId.decidedBy(coordinator.number());
    this.deadline = deadline;
    this.waitEnd = deadline.atMost(LOCK_WAIT_MILLIS);
    this.earlierTs = coordinator.lastCommitTs();
  }

  /** Begins with the first step. */
  GroupWrites.Submitted submit() {
    CompletableFuture<Commit> commit =
        underWay.begin(this::prepareAndDecide).whenComplete((done, error) -> sent.complete(false));
    return new GroupWrites.Submitted(deadline, this::giveUp, commit).keepingOutcome(inDoubt);
  }

  private CompletableFuture<Commit> prepareAndDecide() {
    return prepare(canDecideAtOnce() ? participants : groups, 0)
        .thenCompose(all ->
            coordinatorsTs == 0 && lifeMillis.get() < LONG_LIFE_MILLIS
                ? prepare(List.of(coordinator), 0)
                : CompletableFuture.completedFuture(all))
        .thenCompose(all -> decide(0));
  }

  /** See {@link Committer#sent}. */
  CompletableFuture<Boolean> sent() {
    return sent;
  }

  /* A call that reserves its keys must reach all groups in each run. */
  private boolean canDecideAtOnce() {
    return !partOf(coordinator).priority().reserves()
        && coordinator.access().millis() - LogTime.millisOf(earlierTs) < RECENT_MILLIS;
  }

  private TransactionRequest partOf(Shard shard) {
    return Objects.requireNonNull(parts.get(shard));
  }

  // ---- 1 -------------------------------------------------------------------------------------

  /**
   * Why a group has not done its step.
   *
   * @param outcome null if its log has not answered
   */
  private record Refusal(Shard shard, Throwable error, @Nullable Outcome outcome) {}

  /* Prepares these parts at once. Fails with the first refusal, and aborts then. */
  private CompletableFuture<Boolean> prepare(List<Shard> open, int retries) {
    List<CompletableFuture<Optional<Refusal>>> answers = open.stream().map(this::prepare).toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .thenCompose(all -> {
          List<Refusal> refusals =
              answers.stream().flatMap(answer -> Blocking.join(answer).stream()).toList();
          return refusals.isEmpty()
              ? CompletableFuture.completedFuture(true)
              : awaitLocks(refusals, retries)
                  .thenCompose(
                      over -> prepare(refusals.stream().map(Refusal::shard).toList(), retries + 1));
        });
  }

  private CompletableFuture<Optional<Refusal>> prepare(Shard shard) {
    mayBePrepared.add(shard.name());
    CompletableFuture<Reply> answer;
    try {
      answer = shard.writes().carryOut(prepareOf(shard, 0), deadline).reply();
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return answer.handle((reply, error) -> {
      if (error != null) {
        return Optional.of(new Refusal(shard, unprepared(CompletionCause.of(error)), null));
      } else if (reply.outcomes().get(0) instanceof Outcome.Prepared prepared) {
        long _ = lifeMillis.accumulateAndGet(prepared.lifeMillis(), Math::min);
        preparedTs.put(shard.name(), prepared.preparedTs());
        if (!isParticipant(shard)) {
          coordinatorsTs = prepared.preparedTs();
        }
        return Optional.empty();
      }
      return Optional.of(refusal(shard, reply));
    });
  }

  private Request prepareOf(Shard shard, long decideBefore) {
    return isParticipant(shard)
        ? new Request.Prepare(id, partOf(shard), 0)
        : new Request.Prepare(
            id,
            partOf(shard),
            LOCK.toMillis(),
            participants.stream().map(Shard::number).toList(),
            decideBefore);
  }

  private boolean isParticipant(Shard shard) {
    return !shard.name().equals(coordinator.name());
  }

  private static Throwable unprepared(Throwable cause) {
    return cause instanceof OutcomeUnknownException // of the prepare, which decides nothing
        ? new UnavailableException("a group did not answer in time; nothing was written", cause)
        : cause;
  }

  private Refusal refusal(Shard shard, Reply reply) {
    mayBePrepared.remove(shard.name());
    return new Refusal(shard, errorOf(shard, reply), reply.outcomes().get(0));
  }

  private static Throwable errorOf(Shard shard, Reply reply) {
    Outcome outcome = reply.outcomes().get(0);
    if (outcome instanceof Outcome.Aborted
        || outcome instanceof Outcome.AlreadyAborted
        || outcome instanceof Outcome.NotPrepared) {
      return WriteResults.startTooOld(
          shard.lastCommitTs()); // its locks have expired, or values that it read
    } else if (PreparedLimit.isReasonOf(outcome)) {
      return new OverloadedException(
          "group "
              + shard.name()
              + " has reached its limit of "
              + InterpreterLimits.PREPARED_TRANSACTIONS
              + " concurrent cross-group transactions; nothing was written",
          RETRY_AFTER);
    }
    try {
      Commit commit = WriteResults.commit(reply.position(), outcome);
      return new KvException(
          "internal error: a group committed its part of a transaction before preparing"
              + " it: "
              + commit);
    } catch (RuntimeException e) {
      return e;
    }
  }

  /* Completes when the refused groups are to be asked again. If they are not, it aborts and fails. */
  private CompletableFuture<Boolean> awaitLocks(List<Refusal> refusals, int retries) {
    CompletableFuture<Boolean> paused = new CompletableFuture<>();
    if (mayWait(refusals)
        && coordinator.scheduler().retry(BACKOFF, retries, waitEnd, () -> paused.complete(true))) {
      return coordinator
          .scheduler()
          .completeOnTimeout(
              paused, false, LOCK_WAIT_MILLIS, TimeUnit.MILLISECONDS); // the timer has closed
    }
    abort();
    Refusal first = refusals.get(0);
    Outcome outcome = first.outcome();
    if (outcome != null) {
      refused.accept(outcome);
    }
    return CompletableFuture.failedFuture(first.error());
  }

  /*
   * A transaction waits for a lock only while it holds earlier groups and no later one. All
   * transactions lock groups in the same order, so none waits in a circle. A transaction never
   * waits for a reservation, whose owner may need its locks.
   */
  private boolean mayWait(List<Refusal> refusals) {
    String first = refusals.get(0).shard().name();
    return !mayBePrepared.isEmpty()
        && mayBePrepared.stream().allMatch(group -> group.compareTo(first) > 0)
        && refusals.stream()
            .allMatch(one ->
                one.outcome() instanceof Outcome.Locked locked
                    && !Priority.isReservation(locked.holder()));
  }

  /* A group whose log has refused, or that was not asked, holds nothing. */
  private void abort() {
    for (Shard shard : groups) {
      if (mayBePrepared.contains(shard.name())) {
        underWay.add(
            LockResolver.tell(shard.access(), id, false, coordinator.scheduler().deadline(SETTLE)));
      }
    }
  }

  // ---- 2 -------------------------------------------------------------------------------------

  private CompletableFuture<Commit> decide(int retries) {
    return sendDecision()
        .exceptionallyCompose(error -> CompletableFuture.failedFuture(undecided(error)))
        .thenCompose(reply -> {
          if (reply.outcomes().get(0) instanceof Outcome.Committed committed) {
            return tellParticipants(new Commit(committed.commitTs(), reply.position()));
          }
          synchronized (mutex) {
            decision = null;
          }
          return awaitLocks(List.of(refusal(coordinator, reply)), retries)
              .thenCompose(over -> decide(retries + 1));
        });
  }

  private CompletableFuture<Reply> sendDecision() {
    synchronized (mutex) {
      if (givenUp) {
        return CompletableFuture.failedFuture(
            new UnavailableException(
                "the transaction was abandoned because the caller is no longer waiting for it",
                null));
      }
      try {
        Request request =
            coordinatorsTs == 0
                ? prepareOf(coordinator, decideBefore())
                : new Request.Decide(id, decideBefore());
        decision = coordinator.writes().carryOut(request, inDoubt, deadline);
        return decision.reply();
      } catch (RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
  }

  /*
   * In the coordinator's time. Each group reports for how long after its prepare no value that was
   * read there expires. All groups have prepared since this commit began, however their clocks
   * differ.
   */
  private long decideBefore() {
    if (coordinatorsTs == 0) {
      return LogTime.after(earlierTs, Math.min(lifeMillis.get(), LOCK.toMillis()));
    }
    long passed = TimeUnit.NANOSECONDS.toMillis(coordinator.scheduler().nanos() - begun) + 1;
    return LogTime.after(coordinatorsTs, Math.max(0, lifeMillis.get() - passed));
  }

  private Throwable undecided(Throwable error) {
    Throwable cause = CompletionCause.of(error);
    if (cause instanceof OutcomeUnknownException unknown) {
      finishInDoubt();
      return GroupIds.ofAll(unknown, coordinator);
    }
    abort(); // the commit is in no log, and never will be
    return cause;
  }

  /*
   * The decision may be in the coordinator's log, or on its way there. An abort in that log either
   * finds the commit, or keeps it out for good.
   */
  private void finishInDoubt() {
    mayBePrepared.remove(coordinator.name());
    Deadline settle = coordinator.scheduler().deadline(SETTLE);
    underWay.add(
        LockResolver.urgently(coordinator.access(), new Request.Abort(id), settle)
            .thenAccept(reply -> {
              Outcome end = reply.outcomes().get(0);
              if (end instanceof Outcome.AlreadyCommitted committed) {
                Object _ = commitParticipants(committed.commitTs());
              } else if (end instanceof Outcome.Aborted || end instanceof Outcome.AlreadyAborted) {
                abort();
              }
            }));
  }

  // ---- 3 -------------------------------------------------------------------------------------

  /* Completes with the highest timestamp of the parts that write. */
  private CompletableFuture<Long> commitParticipants(long decidedTs) {
    Deadline settle =
        deadline.remainingNanos() > SETTLE.toNanos()
            ? deadline
            : coordinator.scheduler().deadline(SETTLE);
    coordinator.writes().noteOwn(decidedTs);
    List<CompletableFuture<Long>> commits = new ArrayList<>();
    CompletableFuture<Long> highest = CompletableFuture.completedFuture(decidedTs);
    for (Shard shard : participants) {
      CompletableFuture<Long> committed =
          LockResolver.tell(shard.access(), id, true, settle)
              .thenApply(ts -> {
                shard.writes().noteOwn(ts);
                return ts;
              });
      commits.add(committed);
      if (!partOf(shard).writesNothing()) {
        highest = highest.thenCombine(committed, Math::max);
      }
    }
    sent.complete(true);
    underWay.add(
        CompletableFuture.allOf(commits.toArray(CompletableFuture<?>[]::new))
            .thenRun(() -> settled.add(coordinator, id)));
    return highest;
  }

  private CompletableFuture<Commit> tellParticipants(Commit decided) {
    CompletableFuture<Commit> whole =
        commitParticipants(decided.timestamp()).thenApply(ts -> new Commit(ts, decided.position()));
    if (needsTimestamp) { // a timestamp below the commit of a part would not show that part
      for (Shard shard : groups) {
        long appliedTs = preparedTs.getOrDefault(shard.name(), decided.timestamp());
        whole =
            whole.thenCombine(
                runs.apply(shard).readNumbers(appliedTs, deadline), (commit, read) -> commit);
      }
      return deadline
          .ticker()
          .orTimeout(whole, deadline.remainingNanos(), TimeUnit.NANOSECONDS)
          .exceptionallyCompose(error -> CompletableFuture.failedFuture(unconfirmed(error)));
    }
    // A read looks for parts that have not learnt the decision yet, so a participant that is away
    // need not hold the caller up.
    return deadline
        .ticker()
        .completeOnTimeout(
            whole.exceptionally(error -> decided),
            decided,
            Math.min(TIMEOUT_MILLIS, deadline.remainingMillis() / 2),
            TimeUnit.MILLISECONDS);
  }

  private KvException unconfirmed(Throwable error) {
    return giveUp(
        "the write is decided and will take effect, but one of its groups did not confirm"
            + " it in time",
        CompletionCause.of(error));
  }

  private KvException giveUp(String why, @Nullable Throwable cause) {
    synchronized (mutex) {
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
}
