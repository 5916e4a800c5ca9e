// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A write that is submitted only when a condition holds. */
final class DelayedWrite implements PendingWrite {

  private final CompletableFuture<Reply> reply = new CompletableFuture<>();
  private final Object mutex = new Object();

  // guarded by mutex
  private @Nullable PendingWrite submitted;

  /**
   * @param condition when it fails, the write ends with its failure
   * @param submit submits the write, see {@link Submitter#write}
   */
  DelayedWrite(CompletableFuture<Void> condition, Supplier<PendingWrite> submit) {
    CompletableFuture<Boolean> _ =
        condition
            .thenCompose(nothing -> submit(submit))
            .handle((answer, error) -> {
              return error == null
                  ? reply.complete(answer)
                  : reply.completeExceptionally(CompletionCause.of(error));
            });
  }

  private CompletableFuture<Reply> submit(Supplier<PendingWrite> submit) {
    synchronized (mutex) {
      if (reply.isDone()) {
        return reply;
      }
      submitted = submit.get();
      return submitted.reply();
    }
  }

  @Override
  public CompletableFuture<Reply> reply() {
    return reply;
  }

  @Override
  public KvException giveUp(String why, @Nullable Throwable cause) {
    synchronized (mutex) {
      if (submitted != null) {
        return submitted.giveUp(why, cause);
      }
      KvException end = new UnavailableException(why + "; nothing was written", cause);
      reply.completeExceptionally(end);
      return end;
    }
  }
}
