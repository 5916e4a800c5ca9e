// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard;

import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.Committer;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.TransactionPart;
import io.kvorum.raft.internal.client.WriteResults;
import io.kvorum.raft.internal.client.txn.DistributedTransaction;
import io.kvorum.raft.internal.client.txn.OpenTransaction;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Turns order the calls on one key, and cost no entry. They do not help a
 * call that loses on one key after the other, or meets the shared locks of ever new readers. So a
 * call that has lost a few runs reserves its keys in each group, and then waits only for older
 * calls and for the locks that exist already. Such a call takes no turn: the holder of the turn
 * would wait for it.
 *
 * A refusal by a reservation is no loss. Only the older calls can cause it, which end, and if it
 * counted, each call that reserves would make further calls reserve.
 *
 * The age is a timestamp of the groups, so the clock of the caller's host does not count.
 */

/** Commits the runs of one call in their groups, and keeps its age from run to run. Thread-safe. */
final class Contender implements Committer<DistributedTransaction> {

  /** After this many lost runs the call reserves its keys. */
  private static final int LOSSES = 3;

  private static final long STUCK_NANOS =
      TimeUnit.MILLISECONDS.toNanos(InterpreterLimits.STUCK_MILLIS);

  private final Shards shards;
  private final SettledBatches settled;
  private volatile CompletableFuture<Boolean> sent = CompletableFuture.completedFuture(true);

  // guarded by this
  private final Map<String, Shard> reserved = new HashMap<>();
  private long since;
  private boolean hasReservations; // all groups of the last run do
  private int losses;
  private @Nullable TransactionId holder; // of the lock that was met last
  private long holderMetNanos;

  Contender(Shards shards, SettledBatches settled) {
    this.shards = shards;
    this.settled = settled;
  }

  @Override
  public GroupWrites.Submitted commit(
      DistributedTransaction run,
      Function<OpenTransaction, TransactionRequest> request,
      Deadline deadline) {
    sent = CompletableFuture.completedFuture(true);
    Map<Shard, TransactionRequest> parts = new LinkedHashMap<>();
    for (Map.Entry<String, OpenTransaction> part : run.parts().entrySet()) {
      if (!part.getValue().isEmpty()) {
        Shard shard = shards.get(part.getKey());
        GroupWrites.Submitted tooOld = shard.writes().makeReady(part.getValue(), deadline);
        if (tooOld != null) {
          return GroupIds.ofAll(tooOld, shard);
        }
        parts.put(shard, request.apply(part.getValue()));
      }
    }
    Priority priority = priority(parts);
    parts.replaceAll(
        (shard, part) ->
            shard.writes().hasLevel(Request.PRIORITY_LEVEL) ? part.with(priority) : part);
    return followed(
        parts.size() == 1 ? inOnePhase(run, parts, deadline) : inTwoPhases(run, parts, deadline),
        parts.keySet());
  }

  private GroupWrites.Submitted inOnePhase(
      DistributedTransaction run, Map<Shard, TransactionRequest> parts, Deadline deadline) {
    Shard shard = parts.keySet().iterator().next();
    return GroupIds.ofAll(
        partIn(shard, run)
            .commitAlone(
                parts.values().iterator().next(),
                outcome -> ended(parts.values(), outcome),
                deadline),
        shard);
  }

  private TransactionPart partIn(Shard shard, DistributedTransaction run) {
    return new TransactionPart(
        shard.access(),
        Objects.requireNonNull(run.parts().get(shard.name())),
        shards.threads().background());
  }

  /* A part that has read nothing needs no check of versions, unless the body was told its timestamp. */
  private GroupWrites.Submitted inTwoPhases(
      DistributedTransaction run, Map<Shard, TransactionRequest> parts, Deadline deadline) {
    parts.replaceAll(
        (shard, part) ->
            part.readsNothing()
                    && run.snapshots().ofAll() == 0
                    && shard.writes().hasLevel(Request.BLIND_LEVEL)
                ? part.startingAt(TransactionRequest.BLIND)
                : part);
    TwoPhaseCommit commit =
        new TwoPhaseCommit(
            parts,
            shard -> partIn(shard, run),
            run.hasListener(),
            refusal -> ended(parts.values(), refusal),
            settled,
            shards.openCommits(),
            deadline);
    sent = commit.sent();
    return commit.submit();
  }

  /* A key that a group does not hold any more is a conflict: the body runs again where the keys
   * are. */
  private GroupWrites.Submitted followed(
      GroupWrites.Submitted submitted, Collection<Shard> groups) {
    return new GroupWrites.Submitted(
        submitted.deadline(),
        submitted.giveUp(),
        submitted
            .commit()
            .thenApply(
                commit -> {
                  committedIn(groups);
                  return commit;
                })
            .exceptionallyCompose(
                error ->
                    WrongShardException.isReasonOf(error)
                        ? shards
                            .routes()
                            .newer(shards.table(), submitted.deadline())
                            .thenCompose(
                                table ->
                                    CompletableFuture.failedFuture(WriteResults.startTooOld(0)))
                        : CompletableFuture.failedFuture(error)));
  }

  @Override
  public CompletableFuture<Boolean> sent() {
    return sent;
  }

  // ---- age and reservations ------------------------------------------------------------------

  /* Random logical bits tell the calls of one millisecond apart. */
  private synchronized Priority priority(Map<Shard, TransactionRequest> parts) {
    if (since == 0) {
      long millis =
          LogTime.millisOf(
              parts.values().stream().mapToLong(TransactionRequest::startTs).max().orElseThrow());
      since =
          LogTime.ofMillis(millis) + shards.scheduler().random().nextLong(1, LogTime.ofMillis(1));
    }
    hasReservations =
        parts.keySet().stream().allMatch(shard -> shard.writes().hasLevel(Request.PRIORITY_LEVEL));
    if (reserves()) {
      parts.keySet().forEach(shard -> reserved.put(shard.name(), shard));
    }
    return new Priority(since, reserves());
  }

  /* A run on top of pending writes loses with the caller before it, and is the next caller anyway.
   * */
  private void ended(Collection<TransactionRequest> parts, Outcome outcome) {
    if (outcome instanceof Outcome.Locked locked && !Priority.isReservation(locked.holder())) {
      if (isStuckBehind(locked.holder())) {
        end(); // its other keys must not wait for a group that is away
      }
    } else if (outcome instanceof Outcome.Conflict
        && parts.stream().allMatch(part -> part.assumed().isEmpty())) {
      lost();
    }
  }

  private synchronized void lost() {
    losses++;
  }

  /* Each holder counts as one loss, however often it is met. */
  private synchronized boolean isStuckBehind(TransactionId met) {
    long now = shards.scheduler().nanos();
    if (!met.equals(holder)) {
      holder = met;
      holderMetNanos = now;
      lost();
    }
    return now - holderMetNanos >= STUCK_NANOS;
  }

  /* The commit has ended the reservations there. */
  private synchronized void committedIn(Collection<Shard> groups) {
    groups.forEach(shard -> reserved.remove(shard.name()));
  }

  @Override
  public synchronized boolean reserves() {
    return losses >= LOSSES && hasReservations;
  }

  /* A reservation that misses this request ends by itself. */
  @Override
  public void end() {
    List<Shard> groups;
    TransactionId reservation;
    synchronized (this) {
      groups = List.copyOf(reserved.values());
      reservation = Priority.reservationOf(since);
      reserved.clear();
      losses = 0;
    }
    for (Shard shard : groups) {
      Object unused =
          LockResolver.tell(
              shard.access(),
              reservation,
              false,
              shards.scheduler().deadline(TwoPhaseCommit.SETTLE));
    }
  }
}
