// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.runtime.Threads;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;

/**
 * A call of Ratis that may make it start a thread of a pool. Such a thread inherits from the one
 * that calls, and if that is a thread of the user, it keeps the process alive for a minute after
 * its end. So a daemon calls.
 */
final class DaemonCall {

  private DaemonCall() {}

  /** What the call answers; its exceptions are those of the future. */
  static CompletableFuture<RaftClientReply> of(Callable<CompletableFuture<RaftClientReply>> call) {
    CompletableFuture<CompletableFuture<RaftClientReply>> begun = new CompletableFuture<>();
    Threads.start(
        "kvorum-asks",
        () -> {
          try {
            begun.complete(call.call());
          } catch (Exception e) {
            begun.completeExceptionally(e);
          }
        });
    return begun.thenCompose(answer -> answer);
  }
}
