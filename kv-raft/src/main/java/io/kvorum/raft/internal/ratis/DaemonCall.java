// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftClientReply;

/**
 * A call of Ratis that may make Ratis start a thread of a pool. Such a thread inherits the daemon
 * flag of the calling thread. Started from a user's thread, it would keep the process alive for a
 * minute after the program's end. So a daemon thread makes the call.
 */
final class DaemonCall {

  private DaemonCall() {}

  /**
   * The result of the call; whatever it throws fails the future.
   *
   * @param broken told of an error first, which leaves Ratis in the middle of a change
   */
  static CompletableFuture<RaftClientReply> of(
      Callable<CompletableFuture<RaftClientReply>> call, Consumer<Throwable> broken) {
    CompletableFuture<CompletableFuture<RaftClientReply>> begun = new CompletableFuture<>();
    Scheduler.SYSTEM.start(
        "kvorum-asks",
        () -> {
          try {
            begun.complete(call.call());
          } catch (Exception | Error e) {
            begun.completeExceptionally(e);
          }
        });
    return begun
        .thenCompose(answer -> answer)
        .whenComplete((reply, failure) -> {
          if (failure != null && CompletionCause.of(failure) instanceof Error error) {
            broken.accept(error);
          }
        });
  }
}
