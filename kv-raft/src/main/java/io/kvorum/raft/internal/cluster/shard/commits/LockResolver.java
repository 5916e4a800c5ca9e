// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.commits;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionState;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Brings the outcome of a transaction from its coordinator to its participants. Thread-safe; never
 * blocks.
 */
public final class LockResolver {

  private final LongFunction<Optional<GroupClient>> groups;
  private final Supplier<List<Shard>> all;
  private final Function<Deadline, ? extends CompletableFuture<?>> catalog;
  private final Executor threads;

  /**
   * @param groups finds a group that this node knows by the number that ids of transactions name
   * @param all the groups that this node knows
   * @param catalog has this node know all groups that there are now
   * @param threads may wait for other nodes
   */
  public LockResolver(
      LongFunction<Optional<GroupClient>> groups,
      Supplier<List<Shard>> all,
      Function<Deadline, ? extends CompletableFuture<?>> catalog,
      Executor threads) {
    this.groups = groups;
    this.all = all;
    this.catalog = catalog;
    this.threads = threads;
  }

  /**
   * Ends the part that a transaction has in a group, if the transaction has ended.
   *
   * @return when the part was committed; 0: it was not, or nothing is decided so far. Fails if the
   *     outcome cannot be determined
   */
  public CompletableFuture<Long> settle(GroupClient group, TransactionId id, Deadline deadline) {
    return group(id.high(), deadline)
        .thenApply(found ->
            found.orElseThrow(() ->
                new UnavailableException(
                    "cannot determine the outcome of a cross-group transaction:"
                        + " the group that coordinates it is missing from the routes",
                    null)))
        .thenCompose(coordinator -> settle(group, coordinator, id, deadline));
  }

  private CompletableFuture<Long> settle(
      GroupClient group, GroupClient coordinator, TransactionId id, Deadline deadline) {
    if (coordinator.equals(group)) {
      return CompletableFuture.completedFuture(0L);
    }
    return end(coordinator, id, deadline)
        .thenCompose(end ->
            end.isEmpty()
                ? CompletableFuture.completedFuture(0L)
                : tell(group, id, end.get().isCommitted(), deadline));
  }

  /**
   * Ends the part of a transaction whose coordinator is no group of the store. The numbers of
   * groups derive from the cluster's name, so a group that was restored into a recovered cluster
   * can hold such a part. No group can decide it any more. As in a recovery, it is committed if any
   * group has committed it, and aborted otherwise.
   *
   * @return as {@link #settle}; 0 without any change if the coordinator exists
   */
  CompletableFuture<Long> settleOrphan(GroupClient group, TransactionId id, Deadline deadline) {
    return group(id.high(), deadline)
        .thenCompose(coordinator ->
            coordinator.isPresent()
                ? CompletableFuture.completedFuture(0L)
                : isCommittedAnywhere(id, deadline)
                    .thenCompose(commits -> tell(group, id, commits, deadline)));
  }

  private CompletableFuture<Boolean> isCommittedAnywhere(TransactionId id, Deadline deadline) {
    CompletableFuture<Boolean> any = CompletableFuture.completedFuture(false);
    for (Shard shard : all.get()) {
      any =
          any.thenCombine(
              end(shard.access(), id, deadline),
              (found, end) -> found || end.filter(TransactionState.Ended::isCommitted).isPresent());
    }
    return any;
  }

  /**
   * The group with this number; empty if the store has none. A group that this node does not know
   * may have joined the store since the node last read the catalog.
   */
  CompletableFuture<Optional<GroupClient>> group(long number, Deadline deadline) {
    try {
      Optional<GroupClient> known = groups.apply(number);
      return known.isPresent()
          ? CompletableFuture.completedFuture(known)
          : catalog.apply(deadline).thenApplyAsync(newest -> groups.apply(number), threads);
    } catch (RuntimeException e) { // its replica has failed here
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Has the log of a group carry out an urgent request, see {@link GroupClient#urgently}. */
  static CompletableFuture<Reply> urgently(GroupClient group, Request request, Deadline deadline) {
    try {
      return group.urgently(request, deadline);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** How a transaction has ended, linearizable; empty while it has not, or never began there. */
  private CompletableFuture<Optional<TransactionState.Ended>> end(
      GroupClient coordinator, TransactionId id, Deadline deadline) {
    return coordinator
        .timestamps()
        .newest(deadline)
        .thenApplyAsync(
            ts ->
                StateReads.transaction(coordinator.store(deadline), id)
                    .filter(TransactionState.Ended.class::isInstance)
                    .map(TransactionState.Ended.class::cast),
            threads);
  }

  /** Ends the part of a group in the way that was decided; completes as {@link #settle}. */
  static CompletableFuture<Long> tell(
      GroupClient group, TransactionId id, boolean commits, Deadline deadline) {
    Request end = commits ? new Request.Commit(id) : new Request.Abort(id);
    return urgently(group, end, deadline)
        .thenApply(reply -> {
          Outcome outcome = reply.outcomes().get(0);
          return outcome instanceof Outcome.Committed committed
              ? committed.commitTs()
              : outcome instanceof Outcome.AlreadyCommitted before ? before.commitTs() : 0L;
        });
  }
}
