// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Transaction;
import io.kvorum.raft.internal.health.Counts;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.CallerThread;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.UserCode;
import io.kvorum.raft.internal.txn.RunningBody;
import io.kvorum.raft.internal.txn.StoreId;
import io.kvorum.store.ArgumentChecks;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of a replicated store. Their bodies run in the calling thread, or on the node's
 * threads for code of users, of which a transaction holds none while it waits for others.
 */
public final class Transactions {

  private final TransactionBackend<?, ?> backend;
  private final CallThreads threads;
  private final Counts counts;

  public Transactions(TransactionBackend<?, ?> backend, CallThreads threads, Counts counts) {
    this.backend = backend;
    this.threads = threads;
    this.counts = counts;
  }

  /** The store that they read and write. */
  public StoreId storeId() {
    return backend.storeId();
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
    return new TransactionCall<>(backend, body, deadline, place, counts);
  }

  private <T extends @Nullable Object> CompletableFuture<T> end(TransactionCall.Run<?, ?, T> last) {
    return last.transaction().hasListener()
        ? CompletableFuture.supplyAsync(last.end(), threads.users())
        : CompletableFuture.completedFuture(last.end().get());
  }

  /**
   * Refuses a write beside the body of one of them that runs in this thread.
   *
   * @param call the name of the method that would write
   */
  void refuseBeside(String call) {
    RunningBody.refuseWrite(backend.store(), call);
  }
}
