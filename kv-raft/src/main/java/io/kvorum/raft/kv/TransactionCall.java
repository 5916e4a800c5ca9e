// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.kv;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.call.UserCode;
import io.kvorum.raft.call.Waiting;
import io.kvorum.raft.health.Counts;
import io.kvorum.raft.submit.PendingWrite;
import io.kvorum.raft.txn.RunningBody;
import io.kvorum.raft.txn.TransactionView;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One call of transact: runs the body until it commits, or its deadline passes. */
final class TransactionCall<S, V extends TransactionView, T extends @Nullable Object> {

  private final TransactionGround<S, V> ground;
  private final Function<Transaction, T> body;
  private final Deadline deadline;
  private final UserCode place;
  private final ConflictRetries retries;
  private volatile PendingWrite.@Nullable GiveUp commit;

  /**
   * @param place where the body runs
   */
  TransactionCall(
      TransactionGround<S, V> ground,
      Function<Transaction, T> body,
      Deadline deadline,
      UserCode place,
      Counts counts) {
    this.ground = ground;
    this.body = body;
    this.deadline = deadline;
    this.place = place;
    this.retries = new ConflictRetries(deadline, counts);
  }

  /**
   * A run of the body that has ended.
   *
   * @param end for the thread of the user: returns what the body returned, or throws what it threw
   */
  record Run<S, V extends TransactionView, T extends @Nullable Object>(
      S start, V transaction, Supplier<T> end, @Nullable RuntimeException thrown) {

    /** Whether there is something to commit. */
    boolean writes() {
      return thrown == null && !transaction.isReadOnly();
    }

    /** The same, which tells the listener that the body may have left. */
    Run<S, V, T> committed(Commit commit) {
      Supplier<T> told =
          () -> {
            transaction.committed(commit);
            return end.get();
          };
      return new Run<>(start, transaction, told, thrown);
    }

    /**
     * The same, when it cannot be found out whether the snapshot was the newest.
     *
     * @param isTorn see {@link TransactionGround#isTorn}
     */
    Run<S, V, T> unconfirmed(RuntimeException why, boolean isTorn) {
      RuntimeException error = thrown == null || isTorn ? why : thrown;
      RuntimeException other = error == why ? thrown : why;
      if (other != null && other != error) {
        error.addSuppressed(other);
      }
      return new Run<>(start, transaction, thrower(error), error);
    }

    static <T extends @Nullable Object> Supplier<T> thrower(RuntimeException error) {
      return () -> {
        throw error;
      };
    }
  }

  /** Completes with the last run of the body. */
  CompletableFuture<Run<S, V, T>> start() {
    return ground
        .begin(deadline)
        .exceptionallyCompose(
            error -> CompletableFuture.failedFuture(retries.atDeadline(Waiting.forCaller(error))))
        .thenCompose(this::runAt);
  }

  private CompletableFuture<Run<S, V, T>> runAt(S start) {
    return place.run(
        () -> {
          Run<S, V, T> run = run(start);
          return run.writes() && ground.canCommit(run.transaction()) ? commit(run) : confirm(run);
        },
        deadline);
  }

  private Run<S, V, T> run(S start) {
    V transaction = ground.open(start, deadline);
    try {
      T result;
      try {
        result = RunningBody.run(ground.store(), ground.storeId(), transaction.transaction(), body);
      } finally {
        transaction.end();
      }
      transaction.checkUnspoilt();
      return new Run<>(start, transaction, () -> result, null);
    } catch (RuntimeException e) {
      return new Run<>(start, transaction, Run.thrower(e), e);
    } catch (Error e) {
      if (!ground.isTorn(transaction)) {
        throw e;
      }
      Supplier<T> end =
          () -> {
            throw e;
          };
      return new Run<>(start, transaction, end, new KvException("the body has thrown " + e, e));
    }
  }

  private CompletableFuture<Run<S, V, T>> confirm(Run<S, V, T> run) {
    return ground
        .confirm(run.start(), run.transaction(), deadline)
        .<Supplier<CompletableFuture<Run<S, V, T>>>>handle(
            (newest, error) -> {
              if (error != null) {
                Run<S, V, T> unconfirmed =
                    run.unconfirmed(Waiting.forCaller(error), ground.isTorn(run.transaction()));
                return () -> CompletableFuture.completedFuture(unconfirmed);
              }
              return newest.equals(run.start())
                  ? () -> CompletableFuture.completedFuture(run)
                  : () -> runAt(newest);
            })
        .thenCompose(Supplier::get);
  }

  private CompletableFuture<Run<S, V, T>> commit(Run<S, V, T> run) {
    NodeWrites.Submitted submitted;
    try {
      submitted = ground.commit(run.transaction(), deadline);
    } catch (RuntimeException e) {
      return again(e);
    }
    commit = submitted.giveUp();
    return submitted
        .commit()
        .<Supplier<CompletableFuture<Run<S, V, T>>>>handle(
            (done, error) ->
                error == null
                    ? () -> CompletableFuture.completedFuture(run.committed(done))
                    : () -> again(Waiting.forCaller(error)))
        .thenCompose(Supplier::get);
  }

  private CompletableFuture<Run<S, V, T>> again(RuntimeException why) {
    long pause = retries.pauseAfter(why); // throws when this was the last run
    commit = null;
    return place.pause(pause).thenCompose(ended -> start());
  }

  /**
   * Ends the call before its deadline, because nobody waits for it any more.
   *
   * @return what the caller is to be told
   */
  KvException giveUp(String why, @Nullable Throwable cause) {
    PendingWrite.GiveUp pending = commit;
    return pending == null ? new UnavailableException(why, cause) : pending.because(why, cause);
  }
}
