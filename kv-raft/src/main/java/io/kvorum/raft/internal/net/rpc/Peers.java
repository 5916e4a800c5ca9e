// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The seam at the network, as a group sees it: calls to other nodes. Thread-safe. */
public interface Peers {

  /**
   * Asks a peer, by its name, or by its address before the group is known. The future fails with
   * {@link NeverSentException} when the peer has certainly not seen the request, with another
   * exception when the peer may have. The future may stay open until the timeout of the connection,
   * so the caller keeps a deadline.
   */
  CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request);

  /** Like {@link #ask}, with the type of the answer. The future never fails. */
  default <A extends PeerAnswer> CompletableFuture<Response<A>> call(
      String peer, PeerRequest.Expects<A> request) {
    return Response.to(request, ask(peer, request));
  }

  /** A call that ends after the given time, with a {@code TimeoutException} as its failure. */
  default <A extends PeerAnswer> CompletableFuture<Response<A>> call(
      String peer, PeerRequest.Expects<A> request, Ticker ticker, long millis) {
    return Response.to(
        request, ticker.orTimeout(ask(peer, request), millis, TimeUnit.MILLISECONDS));
  }
}
