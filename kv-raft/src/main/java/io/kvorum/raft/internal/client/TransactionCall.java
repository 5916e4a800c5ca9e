// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.health.Counts;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.UserCode;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.submit.PendingWrite;
import io.kvorum.raft.internal.txn.OpenTransaction;
import io.kvorum.raft.internal.txn.RunningBody;
import io.kvorum.raft.internal.txn.TransactionView;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of transact: runs the body until it commits, or its deadline passes. It waits for a turn
 * after a conflict, and before it would write a key on which others wait for theirs.
 */
final class TransactionCall<S, V extends TransactionView, T extends @Nullable Object> {

  private final TransactionBackend<S, V> backend;
  private final Function<Transaction, T> body;
  private final Deadline deadline;
  private final UserCode place;
  private final ConflictRetries retries;
  private final CallTurns<S, V> turns;
  private final Committer<V> committer;
  private volatile PendingWrite.@Nullable GiveUp commit;

  /**
   * @param place where the body runs
   */
  TransactionCall(
      TransactionBackend<S, V> backend,
      Function<Transaction, T> body,
      Deadline deadline,
      UserCode place,
      Counts counts) {
    this.backend = backend;
    this.body = body;
    this.deadline = deadline;
    this.place = place;
    this.retries = new ConflictRetries(deadline, counts);
    this.turns = new CallTurns<>(backend, deadline);
    this.committer = backend.committer();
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
     * @param isTorn see {@link TransactionBackend#isTorn}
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
    return runAt(backend.beginFirst(deadline)).whenComplete((last, error) -> end());
  }

  private void end() {
    turns.leave();
    committer.end();
  }

  private CompletableFuture<Run<S, V, T>> runAtNewest() {
    return runAt(backend.begin(deadline));
  }

  private CompletableFuture<Run<S, V, T>> runAt(CompletableFuture<S> start) {
    return start
        .exceptionallyCompose(
            error -> CompletableFuture.failedFuture(retries.atDeadline(Waiting.forCaller(error))))
        .thenCompose(found -> runAt(found));
  }

  private CompletableFuture<Run<S, V, T>> runAt(S start) {
    return place.run(
        () -> {
          try {
            return after(run(start));
          } catch (RuntimeException | Error e) {
            end(); // a calling thread gets this past the future
            throw e;
          }
        },
        deadline);
  }

  private CompletableFuture<Run<S, V, T>> after(Run<S, V, T> run) {
    V transaction = run.transaction();
    if (turns.isOnPending()) {
      Function<OpenTransaction, TransactionRequest> requests =
          run.writes() ? turns.assuming(transaction) : null;
      if (requests != null) {
        return commit(run, requests);
      }
      turns.refusePending();
      return runInTurn(turns.key(), transaction);
    } else if (!run.writes()) {
      turns.leave();
      return confirm(run);
    } else if (!backend.canCommit(transaction)) {
      return confirm(run);
    }
    byte[] contended = committer.reserves() ? null : turns.contendedKey(transaction);
    return contended == null
        ? commit(run, OpenTransaction::request)
        : runInTurn(contended, transaction);
  }

  private CompletableFuture<Run<S, V, T>> runInTurn(byte @Nullable [] key, V last) {
    return turns
        .await(key, last)
        .thenCompose(start -> start == null ? runAtNewest() : runAt(start));
  }

  private Run<S, V, T> run(S start) {
    V transaction = backend.open(start, deadline);
    long begun = Ticker.SYSTEM.nanos();
    try {
      T result;
      try {
        turns.prepare(transaction);
        result =
            RunningBody.run(backend.store(), backend.storeId(), transaction.transaction(), body);
      } finally {
        transaction.end();
        turns.bodyTook(Ticker.SYSTEM.nanos() - begun);
      }
      transaction.checkUnspoilt();
      return new Run<>(start, transaction, () -> result, null);
    } catch (RuntimeException e) {
      return new Run<>(start, transaction, Run.thrower(e), e);
    } catch (Error e) {
      if (!backend.isTorn(transaction) && !backend.mayBeBehind(start) && !turns.isOnPending()) {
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
    return backend
        .confirm(run.start(), run.transaction(), deadline)
        .<Supplier<CompletableFuture<Run<S, V, T>>>>handle(
            (newest, error) -> {
              if (error != null) {
                Run<S, V, T> unconfirmed =
                    run.unconfirmed(Waiting.forCaller(error), backend.isTorn(run.transaction()));
                return () -> CompletableFuture.completedFuture(unconfirmed);
              }
              return newest.equals(run.start())
                  ? () -> CompletableFuture.completedFuture(run)
                  : () -> runAt(newest);
            })
        .thenCompose(Supplier::get);
  }

  private CompletableFuture<Run<S, V, T>> commit(
      Run<S, V, T> run, Function<OpenTransaction, TransactionRequest> request) {
    GroupWrites.Submitted submitted;
    try {
      submitted = committer.commit(run.transaction(), request, deadline);
    } catch (RuntimeException e) {
      turns.leave();
      return again(run, e);
    }
    commit = submitted.giveUp();
    turns.submitted(run.transaction(), submitted.commit(), committer.sent());
    return submitted
        .commit()
        .<Supplier<CompletableFuture<Run<S, V, T>>>>handle(
            (done, error) ->
                error == null
                    ? () -> CompletableFuture.completedFuture(run.committed(done))
                    : () -> again(run, Waiting.forCaller(error)))
        .thenCompose(Supplier::get);
  }

  private CompletableFuture<Run<S, V, T>> again(Run<S, V, T> run, RuntimeException why) {
    if (turns.isOnPending() && why instanceof InvalidArgumentException) {
      commit = null;
      turns.refusePending(); // what was refused may stem from the pending writes
      return runInTurn(turns.key(), run.transaction());
    }
    // Throws when this was the last run.
    long pause = committer.reserves() ? retries.shortPauseAfter(why) : retries.pauseAfter(why);
    commit = null;
    byte[] key =
        why instanceof ConflictException conflict && !committer.reserves() ? conflict.key() : null;
    if (key != null) {
      if (turns.isOnPending() && why instanceof WriteConflictException) {
        // as a rule a caller before it has lost, and has paused
        return runInTurn(turns.key(), run.transaction());
      }
      turns.lost(key);
    }
    return place.pause(pause).thenCompose(ended -> runInTurn(key, run.transaction()));
  }

  /**
   * Ends the call before its deadline, because nobody waits for it any more.
   *
   * @return what the caller is to be told
   */
  KvException giveUp(String why, @Nullable Throwable cause) {
    turns.giveUp();
    committer.end();
    PendingWrite.GiveUp pending = commit;
    return pending == null ? new UnavailableException(why, cause) : pending.because(why, cause);
  }
}
