// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.StartTooOldException;
import io.kvorum.raft.internal.group.write.PendingWrite;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of a transaction in one group, on its way into the log.
 *
 * @param threads may wait for other nodes
 */
public record TransactionPart(GroupClient group, OpenTransaction open, Executor threads) {

  /**
   * Makes a transaction, or its part in one group, ready for the log: merges its reads if they are
   * too many, and checks the expiries that it is about to write.
   *
   * @return null if the transaction can be written; otherwise an outcome that has the body run
   *     again
   * @throws InvalidArgumentException if an expiry is over, or no commit timestamp
   */
  public static GroupWrites.@Nullable Submitted makeReady(
      GroupWrites writes, OpenTransaction open, Deadline deadline) {
    try {
      if (open.hasManyReads()) {
        open.fitReads(InterpreterLimits.MANY_READ_RANGES, deadline);
      }
    } catch (ReadTimestampCompactedException e) {
      throw new StartTooOldException(open.readTimestamp() + 1);
    }
    return writes.checkExpiries(
        open.withOwnExpiry(), open.readTimestamp(), open.millisOpen(), deadline);
  }

  /**
   * Commits a transaction that has no other part.
   *
   * @param ended is called with the outcome of the request; its exception fails the commit
   */
  public GroupWrites.Submitted commitAlone(
      TransactionRequest request, Consumer<Outcome> ended, Deadline deadline) {
    CompletableFuture<Boolean> inDoubt =
        open.deferredKeys().isEmpty() ? null : new CompletableFuture<>();
    PendingWrite write = group.writes().commitRun(new Request.OnePhase(request), inDoubt, deadline);
    CompletableFuture<Commit> commit =
        write
            .reply()
            .thenApply(reply -> {
              ended.accept(reply.outcomes().get(0));
              return group.writes().committed(reply);
            });
    return inDoubt == null
        ? new GroupWrites.Submitted(deadline, write::giveUp, commit)
        : new GroupWrites.Submitted(deadline, write::giveUp, withNumbers(write, commit, deadline))
            .keepingOutcome(inDoubt);
  }

  /* A caller that gets no numbers is in doubt. */
  private CompletableFuture<Commit> withNumbers(
      PendingWrite write, CompletableFuture<Commit> commit, Deadline deadline) {
    return commit.thenCompose(done ->
        readNumbers(done.timestamp(), deadline)
            .handle((read, error) -> {
              if (error != null) {
                throw write.giveUp(
                    "the write is committed, but reading the results of its"
                        + " numeric updates timed out",
                    CompletionCause.of(error));
              }
              return done;
            }));
  }

  /**
   * Reads the states that the deferred updates have met. The reply of a transaction holds no
   * numbers.
   *
   * @param appliedTs of the request that has applied the updates: the prepare, if there was one
   */
  public CompletableFuture<?> readNumbers(long appliedTs, Deadline deadline) {
    List<byte[]> keys = open.deferredKeys();
    return keys.isEmpty()
        ? CompletableFuture.completedFuture(keys)
        : CompletableFuture.runAsync(
            () -> keys.forEach(key -> open.logFound(stateBefore(key, appliedTs, deadline))),
            threads);
  }

  /* Each request has a timestamp of its own. A value may expire at just that timestamp. */
  private Mutation stateBefore(byte[] key, long ts, Deadline deadline) {
    try (MvccCursor version =
        CallCursor.of(
            group
                .reads()
                .openCursor(KeyRange.only(key), false, ReadOptions.at(ts - 1), deadline))) {
      return version.next() && version.expireAt() != ts
          ? new Mutation.Put(key, version.value(), Math.max(0, version.expireAt()))
          : new Mutation.Delete(key);
    }
  }
}
