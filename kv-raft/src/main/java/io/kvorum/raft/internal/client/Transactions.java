// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.LargeValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.internal.client.group.LoadedValue;
import io.kvorum.raft.internal.client.txn.CurrentTransaction;
import io.kvorum.raft.internal.client.txn.TransactionAttempt;
import io.kvorum.raft.internal.client.txn.TransactionCall;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.CallerThread;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.UserCode;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of a replicated store. Their bodies run in the calling thread, or on the node's
 * threads for user code. A transaction holds none of these threads while it waits for others.
 */
final class Transactions {

  private final Router router;

  Transactions(Router router) {
    this.router = router;
  }

  /** See {@link io.kvorum.api.ReplicatedKv#transact}. */
  <T extends @Nullable Object> T transact(Function<Transaction, T> body, Deadline deadline) {
    Preconditions.notNull(body, "body");
    TransactionCall.Run<?, ?, T> last =
        router.call(
            deadline,
            routing -> {
              CallerThread caller = new CallerThread(router.threads());
              TransactionCall<?, ?, T> call = call(routing, body, deadline, caller);
              return counted(routing, caller.await(call.start(), deadline, call::giveUp));
            });
    return last.end().get();
  }

  /** An exception of the body or its listener completes the future, too. */
  <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> callers, Deadline deadline) {
    Preconditions.notNull(callers, "body");
    ClassLoader loader = Daemons.taskLoader(router.threads().scheduler().classLoader());
    Function<Transaction, T> body = tx -> with(loader, () -> callers.apply(tx));
    return router
        .<TransactionCall.Run<?, ?, T>>callAsync(
            deadline,
            routing ->
                CompletableFuture.completedFuture(call(routing, body, deadline, router.threads()))
                    .thenCompose(TransactionCall::start)
                    .thenApply(last -> counted(routing, last)))
        .thenCompose(last -> end(last, loader, deadline))
        .exceptionallyCompose(error -> CompletableFuture.failedFuture(CompletionCause.of(error)));
  }

  /*
   * The snapshot is chosen when the body begins, so the body sees only states for which the routes
   * hold. The log refuses its commit if a key has left since.
   */
  private <T extends @Nullable Object> TransactionCall<?, ?, T> call(
      Routing routing, Function<Transaction, T> body, Deadline deadline, UserCode place) {
    Function<TransactionAttempt, T> run =
        transaction -> {
          if (router.routes().isOutdatedAfterRead(routing)) {
            throw WrongShardException.forCaller();
          }
          transaction.openStreamsWith(new ValueStreams(router, deadline));
          return CurrentTransaction.run(router.storeId(), transaction, body);
        };
    return new TransactionCall<>(
        routing.backend(), run, deadline, place, router.observation().counts(), router.scheduler());
  }

  private <T extends @Nullable Object> TransactionCall.Run<?, ?, T> counted(
      Routing routing, TransactionCall.Run<?, ?, T> last) {
    if (last.thrown() instanceof UnavailableException thrown
        && WrongShardException.isReasonOf(thrown)
        && router.routes().isOutdated(routing)) {
      throw thrown;
    }
    return last;
  }

  private <T extends @Nullable Object> CompletableFuture<T> end(
      TransactionCall.Run<?, ?, T> last, ClassLoader loader, Deadline deadline) {
    Supplier<T> end = ApplicationCode.forFuture(last.end());
    return last.transaction().hasListener()
        ? CompletableFuture.supplyAsync(() -> with(loader, end), router.threads().users(deadline))
        : CompletableFuture.completedFuture(end.get());
  }

  private static <T extends @Nullable Object> T with(ClassLoader loader, Supplier<T> code) {
    try (Daemons.LoaderScope scope = Daemons.use(loader)) {
      return code.get();
    }
  }

  /** Refuses a write beside the body of one of these transactions that runs in this thread. */
  void refuseBeside() {
    CurrentTransaction.refuseWrite(router.storeId(), "a write without in(tx)");
  }

  private record ValueStreams(Router router, Deadline deadline)
      implements TransactionAttempt.Streams {

    @Override
    public LargeValue of(byte[] value) {
      return new LoadedValue(value);
    }

    @Override
    public @Nullable LargeValue at(byte[] key, long readTs) {
      ReadOptions at = ReadOptions.at(readTs);
      return router.read(
          deadline, routing -> routing.readsOf(key, at).openStream(key, at, deadline));
    }
  }
}
