// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.Test;

/** Another process may take a port between its probe and the start of the server. */
final class BindFailureTest {

  @Test
  void theServersFailureOnATakenPortIsRecognised() throws IOException {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Server server = NettyServerBuilder.forAddress(other.getLocalSocketAddress()).build();
      try {
        assertThatThrownBy(server::start).matches(ListenAddress::isBindFailure);
      } finally {
        server.shutdownNow();
      }
    }
  }

  @Test
  void aFailureOfTheDiskIsNone() {
    assertThat(ListenAddress.isBindFailure(new IOException("No space left on device"))).isFalse();
  }
}
