// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: the user of a socket")
class OwnUserFilterTest {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOwnUserIsAdmittedWhileItsSocketIsOpen(boolean isOnlyIpv4) throws IOException {
    try (ServerSocketChannel port =
        ServerSocketChannel.open()
            .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
      InetSocketAddress node = (InetSocketAddress) port.getLocalAddress();
      InetSocketAddress caller;
      try (SocketChannel socket =
          isOnlyIpv4 ? SocketChannel.open(StandardProtocolFamily.INET) : SocketChannel.open()) {
        socket.connect(node);
        caller = (InetSocketAddress) socket.getLocalAddress();
        assertThat(OwnUserFilter.stranger(caller, node)).isEmpty();
      }
      assertThat(OwnUserFilter.stranger(caller, node))
          .contains("a user that the kernel does not name");
    }
  }
}
