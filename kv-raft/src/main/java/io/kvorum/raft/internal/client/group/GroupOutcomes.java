// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Finds out what became of a write. An outcome that the log has decided is read, linearizably.
 * While there is no outcome the write may still be under way to the log, in a forgotten message; so
 * the question then goes through the log itself, as a fence in the place of the write. Whichever of
 * the two the log has first is the outcome, on every replica and for good.
 */
public final class GroupOutcomes {

  private final Function<Deadline, StoreReader> store;
  private final WritePipeline pipeline;
  private final TimestampSource readTimestamps;
  private final CallThreads threads;
  private final Lifecycle lifecycle;

  /**
   * @param store as in {@link GroupReads}
   */
  public GroupOutcomes(
      Function<Deadline, StoreReader> store,
      WritePipeline pipeline,
      TimestampSource readTimestamps,
      CallThreads threads,
      Lifecycle lifecycle) {
    this.store = store;
    this.pipeline = pipeline;
    this.readTimestamps = readTimestamps;
    this.threads = threads;
    this.lifecycle = lifecycle;
  }

  /** Completes on a thread that must not be held up. */
  public CompletableFuture<RequestOutcome> outcomeOf(RequestId id, Deadline deadline) {

    lifecycle.check();
    return readTimestamps
        .newest(deadline)
        .thenComposeAsync(applied -> decided(id, deadline), threads.readers())
        .thenApply(WriteResults::ofFirst);
  }

  private CompletionStage<Outcome> decided(RequestId id, Deadline deadline) {
    Outcome known = StateReads.outcomeOf(store.apply(deadline), id.session(), id.sequence());
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    Request fence = new Request.Once(id.session(), id.sequence(), 0, new Request.Fence());
    return pipeline
        .submit(WriteKind.REPEATABLE, Commands.of(fence), deadline)
        .thenApply(reply -> reply.outcomes().get(0))
        .exceptionallyCompose(error -> CompletableFuture.failedFuture(asOfARead(error)));
  }

  /* The caller need not know whether its query has reached the log. */
  private static Throwable asOfARead(Throwable error) {
    Throwable cause = CompletionCause.of(error);
    return cause instanceof OutcomeUnknownException
        ? new UnavailableException(
            "could not determine the write's outcome: no answer arrived before the"
                + " deadline; try again",
            cause)
        : cause;
  }
}
