// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.interpret.ReservationBypass;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.write.PendingWrite;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A request that is longer than a log entry of its group. Its bytes go into an upload, one entry at
 * a time. Then one short numbered request, {@link Request.Staged}, executes the staged request.
 * Only this last request can take effect, so only its outcome can be in doubt. Never blocks.
 */
final class StagedWrite implements PendingWrite {

  private static final int ENTRY_BYTES = LargeWrite.PART_CHUNKS * LargeWrite.CHUNK_BYTES;
  private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(10);

  private final WritePipeline pipeline;
  private final WriteLimits limits;
  private final ByteString request;
  private final Request content;
  private final Deadline deadline;
  private final CompletableFuture<Long> upload = new CompletableFuture<>();
  private final CompletableFuture<Reply> executed = new CompletableFuture<>();
  private final CompletableFuture<Reply> told = executed.thenCompose(this::afterOutline);
  private @Nullable PendingWrite last; // guarded by this

  StagedWrite(
      WritePipeline pipeline,
      WriteLimits limits,
      Request content,
      ByteString request,
      Deadline deadline) {
    this.content = content;
    this.pipeline = pipeline;
    this.limits = limits;
    this.request = request;
    this.deadline = deadline;
  }

  /**
   * Whether a request cannot go into the log as it is. A long value counts even if the entry has
   * room for it: the stores of an additional group take no longer value from a single entry.
   */
  static boolean isNeeded(Request request, ByteString encoded, WriteLimits limits) {
    return encoded.size() + CommandPart.NUMBER_BYTES > limits.commandBytes()
        || (encoded.size() > limits.entryValueBytes()
            && limits.entryValueBytes() < limits.valueBytes()
            && longestValue(request) > limits.entryValueBytes());
  }

  private static int longestValue(Request request) {
    return switch (request) {
      case Request.Write write -> {
        int longest = longestValue(write.mutations());
        for (Update update : write.updates()) {
          longest = Math.max(longest, update.value().length);
        }
        yield longest;
      }
      case Request.OnePhase one -> longestValue(one.transaction().mutations());
      case Request.Prepare prepare -> longestValue(prepare.transaction().mutations());
      case Request.Received received -> longestValue(received.mutations());
      default -> 0;
    };
  }

  private static int longestValue(List<Mutation> mutations) {
    return mutations.stream()
        .mapToInt(mutation -> mutation instanceof Mutation.Put put ? put.value().length : 0)
        .max()
        .orElse(0);
  }

  /** Starts the write; call once. Throws and ends as {@link WritePipeline#write}. */
  PendingWrite begin(
      WritePipeline.Condition condition, @Nullable CompletableFuture<Boolean> callInDoubt) {
    WritePipeline.checkLength(request.size() + CommandPart.NUMBER_BYTES, limits.writeBytes());
    Runnable leave = pipeline.delay(request.size());
    var _ =
        CompletableFuture.completedFuture(condition)
            .thenCompose(first -> send(0, 0, first))
            .exceptionallyCompose(e -> CompletableFuture.failedFuture(explained(e)))
            .whenComplete((_, _) -> leave.run())
            .thenCompose(staged -> execute(staged, callInDoubt))
            .handle((reply, error) ->
                error == null
                    ? executed.complete(reply)
                    : executed.completeExceptionally(CompletionCause.of(error)));
    var _ =
        executed.whenComplete((_, error) -> {
          if (error != null) {
            var _ = upload.thenAccept(this::abort);
          }
        });
    return this;
  }

  private synchronized CompletableFuture<Reply> execute(
      ByteString staged, @Nullable CompletableFuture<Boolean> callInDoubt) {
    if (executed.isDone()) { // it was given up
      return executed;
    }
    boolean isPlain = content instanceof Request.Write; // so it yields to a call that reserves
    last = pipeline.write(staged, WritePipeline.Condition.NONE, isPlain, callInDoubt, deadline);
    return last.reply();
  }

  @Override
  public CompletableFuture<Reply> reply() {
    return told;
  }

  @Override
  public synchronized KvException giveUp(String why, @Nullable Throwable cause) {
    if (last != null) {
      return last.giveUp(why, cause);
    }
    KvException end = new UnavailableException(why + "; nothing was written", cause);
    executed.completeExceptionally(end);
    return end;
  }

  /*
   * The leader delays the plain writes that would defeat a reserving call, but sees no key of an
   * upload. Without the outline the next run only has worse chances, so its failure does not count.
   */
  private CompletableFuture<Reply> afterOutline(Reply reply) {
    TransactionRequest run =
        switch (content) {
          case Request.OnePhase one -> one.transaction();
          case Request.Prepare prepare -> prepare.transaction();
          default -> null;
        };
    if (run == null
        || !run.priority().reserves()
        || !(reply.outcomes().get(0) instanceof Outcome.Conflict conflict)) {
      return CompletableFuture.completedFuture(reply);
    }
    return CompletableFuture.completedFuture(ReservationBypass.outlineOf(run, conflict.key()))
        .thenCompose(outline ->
            pipeline
                .write(
                    Commands.request(outline), WritePipeline.Condition.NONE, true, null, deadline)
                .reply())
        .handle((lost, error) -> reply);
  }

  /* Sends all bytes from an offset on, and completes with the request that executes the upload. */
  private CompletableFuture<ByteString> send(
      long name, int offset, WritePipeline.Condition condition) {
    if (executed.isDone()) {
      return CompletableFuture.failedFuture(
          new UnavailableException(
              "the write was abandoned because the caller is no longer waiting for it", null));
    } else if (offset == request.size()) {
      return CompletableFuture.completedFuture(
          Commands.request(new Request.Staged(name, offset, content instanceof Request.Received)));
    }
    int end = Math.min(request.size(), offset + ENTRY_BYTES);
    List<byte[]> chunks = new ArrayList<>();
    for (int at = offset; at < end; at += LargeWrite.CHUNK_BYTES) {
      chunks.add(request.substring(at, Math.min(end, at + LargeWrite.CHUNK_BYTES)).toByteArray());
    }
    Request next =
        new Request.Upload(
            name, offset / LargeWrite.CHUNK_BYTES, chunks, limits.uploadTimeToLive().toMillis());
    return pipeline
        .write(Commands.request(next), condition, true, null, deadline)
        .reply()
        .thenCompose(reply -> {
          Outcome outcome = reply.outcomes().get(0);
          upload.complete(WriteResults.commit(reply.position(), outcome).timestamp());
          return send(Blocking.join(upload), end, condition); // the first commit has named it
        });
  }

  private Throwable explained(Throwable error) {
    Throwable cause = CompletionCause.of(error);
    if (cause instanceof OutcomeUnknownException) { // of chunks, which decide nothing
      return new UnavailableException(
          "the group did not answer in time; nothing was written", cause);
    }
    return cause;
  }

  /* A request in doubt either comes before the abort, or finds no upload. If the abort is lost, the
   * upload expires. */
  private void abort(long name) {
    var _ =
        pipeline.submit(
            WriteKind.REPEATABLE,
            Commands.of(new Request.AbortUpload(name)),
            pipeline.scheduler().deadline(ABORT_TIMEOUT));
  }
}
