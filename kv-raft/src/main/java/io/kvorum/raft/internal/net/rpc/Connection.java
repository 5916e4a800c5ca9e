// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import java.util.concurrent.CompletableFuture;

/**
 * The answering end of one connection, as a transport drives it. Thread-safe; no method blocks. A
 * transport that buffers no answers needs only {@link #answer} and {@link #end}.
 */
public interface Connection {

  /** Answers a request. An exception of this method or of its future is a refusal. */
  CompletableFuture<PeerAnswer> answer(Addressed request);

  /** The transport now holds this many bytes of answers that the other end has not taken. */
  default void unsent(long bytes) {}

  /** The connection has ended. Further calls of this method have no effect. */
  default void end() {}
}
