// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.health.Counts;
import io.kvorum.raft.internal.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.CallerThread;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.UserCode;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.txn.RunningBody;
import io.kvorum.raft.internal.txn.StoreId;
import io.kvorum.store.ArgumentChecks;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of a replicated store. Their bodies run in the calling thread, or on the node's
 * threads for user code. A transaction holds none of these threads while it waits for others.
 */
public final class Transactions {

  private final TransactionBackend<?, ?> backend;
  private final CallThreads threads;
  private final Counts counts;
  private final @Nullable Successor successor;

  /** The transactions over all groups, which take over once the first group has routes. */
  public interface Successor {

    /** Null until this process knows that the transactions over all groups have taken over. */
    @Nullable Transactions known();

    /** See {@link SpreadNews#isSpread}. */
    boolean isSpread();

    /**
     * Finds out whether the transactions over all groups have taken over, after a sign of it. Empty
     * if they have not.
     */
    CompletableFuture<Optional<Transactions>> find(Deadline deadline);
  }

  public Transactions(TransactionBackend<?, ?> backend, CallThreads threads, Counts counts) {
    this(backend, threads, counts, null);
  }

  private Transactions(
      TransactionBackend<?, ?> backend,
      CallThreads threads,
      Counts counts,
      @Nullable Successor successor) {
    this.successor = successor;
    this.backend = backend;
    this.threads = threads;
    this.counts = counts;
  }

  /** These transactions, until the successor takes over. */
  public Transactions until(Successor next) {
    return new Transactions(backend, threads, counts, next);
  }

  /** The store that the transactions read and write. */
  public StoreId storeId() {
    return backend.storeId();
  }

  /** See {@link io.kvorum.api.ReplicatedKv#transact}. */
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body, Deadline deadline) {
    Successor next = successor;
    if (next == null) {
      return run(body, deadline).end().get();
    }
    Transactions known = next.known();
    if (known != null) {
      return known.transact(body, deadline);
    }
    TransactionCall.Run<?, ?, T> last;
    try {
      last = unlessSpread(run(whileWhole(body, next), deadline));
    } catch (UnavailableException e) {
      if (!WrongShardException.isReasonOf(e)) {
        throw e;
      }
      return Waiting.until(deadline, next.find(deadline), UnavailableException::new)
          .orElseThrow(() -> e)
          .transact(body, deadline);
    }
    return last.end().get();
  }

  private <T extends @Nullable Object> TransactionCall.Run<?, ?, T> run(
      Function<Transaction, T> body, Deadline deadline) {
    CallerThread caller = new CallerThread(threads);
    TransactionCall<?, ?, T> call = call(body, deadline, caller);
    return caller.await(call.start(), deadline, call::giveUp);
  }

  /** An exception of the body or its listener completes the future, too. */
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body, Deadline deadline) {
    Successor next = successor;
    Transactions known = next == null ? null : next.known();
    if (known != null) {
      return known.transactAsync(body, deadline);
    }
    TransactionCall<?, ?, T> call =
        call(next == null ? body : whileWhole(body, next), deadline, threads);
    return CompletableFuture.completedFuture(call)
        .thenCompose(TransactionCall::start)
        .<Supplier<CompletableFuture<T>>>thenApply(
            last -> {
              TransactionCall.Run<?, ?, T> counted = next == null ? last : unlessSpread(last);
              return () -> end(counted);
            })
        .exceptionally(
            error ->
                () ->
                    next == null || !WrongShardException.isReasonOf(error)
                        ? CompletableFuture.failedFuture(error)
                        : next.find(deadline)
                            .thenCompose(
                                found ->
                                    found.isEmpty()
                                        ? CompletableFuture.failedFuture(error)
                                        : found.get().transactAsync(body, deadline)))
        .thenCompose(Supplier::get)
        .exceptionallyCompose(error -> CompletableFuture.failedFuture(CompletionCause.of(error)));
  }

  /*
   * The snapshot is chosen by now, so a body sees only states in which the group was the whole
   * store. The log refuses its commit if a key has left since.
   */
  private static <T extends @Nullable Object> Function<Transaction, T> whileWhole(
      Function<Transaction, T> body, Successor next) {
    ArgumentChecks.notNull(body, "body");
    return transaction -> {
      if (next.isSpread()) {
        throw WrongShardException.forCaller();
      }
      return body.apply(transaction);
    };
  }

  private static <T extends @Nullable Object> TransactionCall.Run<?, ?, T> unlessSpread(
      TransactionCall.Run<?, ?, T> last) {
    if (last.thrown() instanceof UnavailableException thrown
        && WrongShardException.isReasonOf(thrown)) {
      throw thrown;
    }
    return last;
  }

  private <T extends @Nullable Object> TransactionCall<?, ?, T> call(
      Function<Transaction, T> body, Deadline deadline, UserCode place) {
    ArgumentChecks.notNull(body, "body");
    return new TransactionCall<>(backend, body, deadline, place, counts, threads.scheduler());
  }

  private <T extends @Nullable Object> CompletableFuture<T> end(TransactionCall.Run<?, ?, T> last) {
    return last.transaction().hasListener()
        ? CompletableFuture.supplyAsync(last.end(), threads.users())
        : CompletableFuture.completedFuture(last.end().get());
  }

  /**
   * Refuses a write beside the body of one of these transactions that runs in this thread.
   *
   * @param call the name of the method that would write
   */
  void refuseBeside(String call) {
    RunningBody.refuseWrite(backend.store(), call);
  }
}
