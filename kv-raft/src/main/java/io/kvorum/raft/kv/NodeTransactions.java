// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.kv;

import io.kvorum.api.Transaction;
import io.kvorum.raft.call.CallThreads;
import io.kvorum.raft.call.CallerThread;
import io.kvorum.raft.call.CompletionCause;
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.call.UserCode;
import io.kvorum.raft.health.Counts;
import io.kvorum.raft.txn.StoreId;
import io.kvorum.store.ArgumentChecks;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of a replicated store. Their bodies run in the calling thread, or on the node's
 * threads for code of users, of which a transaction holds none while it waits for others.
 */
public final class NodeTransactions {

  private final TransactionGround<?, ?> ground;
  private final CallThreads threads;
  private final Counts counts;

  public NodeTransactions(TransactionGround<?, ?> ground, CallThreads threads, Counts counts) {
    this.ground = ground;
    this.threads = threads;
    this.counts = counts;
  }

  /** The store that they read and write. */
  public StoreId storeId() {
    return ground.storeId();
  }

  /** See {@link io.kvorum.api.ReplicatedKv#transact}. */
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body, Deadline deadline) {
    CallerThread caller = new CallerThread(threads);
    TransactionCall<?, ?, T> call = call(body, deadline, caller);
    return caller.await(call.start(), deadline, call::giveUp).end().get();
  }

  /** What the body or its listener throws completes the future, too. */
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body, Deadline deadline) {
    TransactionCall<?, ?, T> call = call(body, deadline, threads);
    return CompletableFuture.completedFuture(call)
        .thenCompose(TransactionCall::start)
        .thenCompose(this::end)
        .exceptionallyCompose(error -> CompletableFuture.failedFuture(CompletionCause.of(error)));
  }

  private <T extends @Nullable Object> TransactionCall<?, ?, T> call(
      Function<Transaction, T> body, Deadline deadline, UserCode place) {
    ArgumentChecks.notNull(body, "body");
    return new TransactionCall<>(ground, body, deadline, place, counts);
  }

  private <T extends @Nullable Object> CompletableFuture<T> end(TransactionCall.Run<?, ?, T> last) {
    return last.transaction().hasListener()
        ? CompletableFuture.supplyAsync(last.end(), threads.users())
        : CompletableFuture.completedFuture(last.end().get());
  }
}
