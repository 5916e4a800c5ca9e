// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Wire;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** A node of 0.1 or 0.2 is recognised, and is not served. */
final class OtherProtocolTest {

  private static final ByteString OF_VERSION_ONE = ByteString.copyFrom(new byte[] {1, 7});

  @Test
  void itsRequestIsRefusedInThisVersion() throws IOException {
    ByteString answer =
        RpcServer.answer(
                OF_VERSION_ONE, request -> CompletableFuture.completedFuture(new PeerAnswer.Done()))
            .join();
    assertThat(Wire.decodeAnswer(answer))
        .isInstanceOfSatisfying(
            PeerAnswer.Refused.class,
            no -> assertThat(no.type()).isEqualTo(StatusProto.Type.INVALID_ARGUMENT));
  }

  @Test
  void itsAnswerCountsAsARefusal() {
    PeerRequest clock = new PeerRequest.Clock();
    PeerLink link =
        new PeerLink("n2", "n2:1", new OldPeer(Scheduler.SYSTEM), 99, 60_000, clock, 60_000);
    assertThat(link.ask(null, null, clock).join()).isEqualTo(PeerAnswer.Refused.OTHER_PROTOCOL);
  }

  private record OldPeer(Scheduler ticker) implements Network, Network.Connection {
    @Override
    public Network.Connection dial(String address, int longestMessage, Consumer<Throwable> ended) {
      return this;
    }

    @Override
    public CompletableFuture<ByteString> ask(PeerRequest request, ByteString encoded) {
      return CompletableFuture.completedFuture(OF_VERSION_ONE);
    }

    @Override
    public void fail(Throwable why) {}

    @Override
    public void close(Throwable why) {}

    @Override
    public void poll() {}

    @Override
    public boolean isPlain() {
      return true;
    }
  }
}
