// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Wire;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Peers whose answers a test decides.
 *
 * @param answers gets the name of the peer, and the request
 */
public record ScriptedNetwork(
    Ticker ticker, BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> answers)
    implements Network {

  /** The links of a replica to these peers. */
  public PeerLinks links(String self, Collection<String> peers) {
    Map<String, String> addresses = new HashMap<>();
    peers.forEach(peer -> addresses.put(peer, peer + ":1"));
    return new PeerLinks(self, addresses, Map::of, this, 1 << 20, Duration.ofMinutes(1));
  }

  @Override
  public Connection dial(String address, int longestMessage, Consumer<Throwable> ended) {
    String peer = address.substring(0, address.indexOf(':'));
    return new Connection() {
      @Override
      public CompletableFuture<ByteString> ask(PeerRequest request, ByteString encoded) {
        return answers.apply(peer, request).thenApply(Wire::encode);
      }

      @Override
      public void fail(Throwable why) {}

      @Override
      public void close(Throwable why) {}
    };
  }

  @Override
  public void poll() {}

  @Override
  public boolean isPlain() {
    return true;
  }
}
