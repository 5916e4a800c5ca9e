// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RelayTest {

  @Test
  void aSilentConnectionStaysSilentAndANewOneWorks() throws IOException {
    InetAddress host = InetAddress.getLoopbackAddress();
    int port = FreePorts.choose(1).get(0);
    Direction both = new Direction();
    try (ServerSocket server = new ServerSocket(0, 2, host);
        var _ =
            new Relay(
                new InetSocketAddress(host, port),
                new InetSocketAddress(host, server.getLocalPort()),
                both,
                both);
        Socket old = new Socket(host, port);
        Socket oldEnd = server.accept()) {
      assertPasses(old, oldEnd);
      both.silence();
      both.heal();
      old.getOutputStream().write(1);
      old.shutdownOutput();
      try (Socket fresh = new Socket(host, port);
          Socket freshEnd = server.accept()) {
        assertPasses(fresh, freshEnd);
      }
      oldEnd.setSoTimeout(200);
      assertThatThrownBy(() -> oldEnd.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
    }
  }

  private static void assertPasses(Socket from, Socket to) throws IOException {
    from.getOutputStream().write(7);
    to.setSoTimeout(60_000);
    assertThat(to.getInputStream().read()).isEqualTo(7);
  }
}
