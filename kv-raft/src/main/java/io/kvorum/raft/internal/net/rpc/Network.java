// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Makes the connections of a node or client. Thread-safe; never blocks on the network. */
public interface Network {

  /**
   * A connection to one address. Messages on it arrive once and in order, or the connection ends.
   * Every future completes once it has ended.
   */
  interface Connection {

    /**
     * Sends an encoded request, behind the earlier ones of the same kind as {@code request}. The
     * answer comes on a thread that must not be held up. The future fails with {@link
     * NeverSentException}, or with a cause such as ConnectException, if nothing was sent.
     */
    CompletableFuture<ByteString> ask(PeerRequest request, ByteString encoded);

    /** Ends the connection because it has failed; the next one may begin in another way. */
    void fail(Throwable why);

    /** Ends the connection. */
    void close(Throwable why);
  }

  /**
   * Begins a connection.
   *
   * @param longestMessage of an answer, in bytes
   * @param ended told when the connection has ended, perhaps more than once; must not wait
   */
  Connection dial(String address, int longestMessage, Consumer<Throwable> ended);

  /** The clock of the timeouts on these connections. */
  Ticker ticker();

  /** Takes renewed certificates; to be called every now and then. */
  void poll();

  /** Whether this end has no certificate. */
  boolean isPlain();
}
