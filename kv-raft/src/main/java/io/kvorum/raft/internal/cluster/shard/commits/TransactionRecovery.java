// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.commits;

import io.kvorum.api.KvException;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionState;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;

/**
 * Finishes the transactions over several groups whose node is gone, for the groups that this node
 * leads. Young transactions are left alone, because their own node finishes them.
 */
public final class TransactionRecovery {

  public static final Duration EVERY = Duration.ofSeconds(1);

  /** The age at which another node takes a transaction over. */
  private static final long OLD_MILLIS = 2_000;

  /** After this, no prepare of a transaction is on its way to its coordinator any more. */
  private static final long LOST_MILLIS = TwoPhaseCommit.LOCK.toMillis() + OLD_MILLIS;

  private static final int AT_ONCE = 1_024;

  /** No longer than until the next sweep, which asks again. */
  private static final Duration TIMEOUT = EVERY;

  private final LongFunction<Optional<GroupClient>> groups;
  private final LongPredicate isRetired;
  private final LockResolver lockResolver;
  private final Ticker ticker;

  public TransactionRecovery(
      LongFunction<Optional<GroupClient>> groups,
      LongPredicate isRetired,
      LockResolver lockResolver,
      Ticker ticker) {
    this.isRetired = isRetired;
    this.groups = groups;
    this.lockResolver = lockResolver;
    this.ticker = ticker;
  }

  /**
   * Sweeps one group once.
   *
   * @param silent the groups that did not answer, by number; they are not asked again, so that the
   *     transactions of all others do not wait. This sweep adds the silent groups that it meets
   */
  public void sweep(GroupClient group, Set<Long> silent) {
    if (!group.isLedHere()) {
      return;
    }
    StoreReader store = group.store();
    long now = group.millis(); // the log of an idle group stands still
    for (TransactionId id : StateReads.unsettled(store, AT_ONCE)) {
      StateReads.transaction(store, id)
          .filter(TransactionState.Ended.class::isInstance)
          .map(TransactionState.Ended.class::cast)
          .filter(end -> now - LogTime.millisOf(end.ts()) > OLD_MILLIS)
          .ifPresent(end -> tellParticipants(group, id, end));
    }
    if (StateReads.twoPhases(store).prepared() > 0) {
      for (TransactionId id : StateReads.prepared(store)) {
        StateReads.transaction(store, id)
            .filter(TransactionState.Prepared.class::isInstance)
            .map(TransactionState.Prepared.class::cast)
            .ifPresent(prepared ->
                settleOld(group, id, now - LogTime.millisOf(prepared.preparedTs()), silent));
      }
    }
  }

  private void tellParticipants(
      GroupClient coordinator, TransactionId id, TransactionState.Ended end) {
    Deadline deadline = ticker.deadline(TIMEOUT);
    List<CompletableFuture<Long>> response =
        end.participants().stream()
            .filter(number -> !isRetired.test(number)) // its part had ended before its keys left
            .map(number -> tell(number, id, end.isCommitted(), deadline))
            .toList();
    CompletableFuture<Void> _ =
        CompletableFuture.allOf(response.toArray(CompletableFuture<?>[]::new))
            .thenRun(() -> {
              Object _ = LockResolver.urgently(coordinator, new Request.Settled(id), deadline);
            });
  }

  /* A participant with an unknown number ends its part by itself, as an orphan. */
  private CompletableFuture<Long> tell(
      long participant, TransactionId id, boolean commits, Deadline deadline) {
    return lockResolver
        .group(participant, deadline)
        .thenCompose(found ->
            found.isEmpty()
                ? CompletableFuture.completedFuture(0L)
                : LockResolver.tell(found.get(), id, commits, deadline));
  }

  /* A transaction that its coordinator has never heard of is aborted there first, so that it can
   * never commit. */
  private void settleOld(GroupClient group, TransactionId id, long ageMillis, Set<Long> silent) {
    if (isRetired.test(
        id.high())) { // prepared by old routes, after all that it has decided had ended
      var _ = LockResolver.tell(group, id, false, ticker.deadline(TIMEOUT));
      return;
    }
    Optional<GroupClient> coordinator = replica(id.high());
    if (coordinator.equals(Optional.of(group))
        || ageMillis <= OLD_MILLIS
        || silent.contains(id.high())) {
      return;
    }
    Deadline deadline = ticker.deadline(TIMEOUT);
    if (coordinator.isEmpty()) {
      var _ = lockResolver.settleOrphan(group, id, deadline);
      return;
    }
    try {
      boolean isLost =
          ageMillis > LOST_MILLIS
              && StateReads.transaction(coordinator.get().store(deadline), id).isEmpty();
      CompletableFuture<Long> heard =
          isLost
              ? LockResolver.tell(coordinator.get(), id, false, deadline)
              : CompletableFuture.completedFuture(0L);
      CompletableFuture<Long> _ =
          heard.thenCompose(nothing -> lockResolver.settle(group, id, deadline));
    } catch (KvException e) {
      silent.add(id.high());
    }
  }

  /* Empty also if the replica has failed here: the transactions of the other groups do not wait for
   * it. */
  private Optional<GroupClient> replica(long group) {
    try {
      return groups.apply(group);
    } catch (KvException e) {
      return Optional.empty();
    }
  }
}
