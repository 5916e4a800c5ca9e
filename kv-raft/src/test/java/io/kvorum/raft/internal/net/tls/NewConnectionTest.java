// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a connection may take before it is known to be a member's. */
@Timeout(60)
class NewConnectionTest {

  private static final int PATIENCE_MILLIS = 20_000;
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final byte[] SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};

  private final List<Server> servers = new ArrayList<>();

  private void serve(NewConnection.Limits limits) throws IOException {
    servers.add(
        NettyServerBuilder.forPort(0)
            .protocolNegotiator(new PortNegotiator(null, true, limits))
            .build()
            .start());
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (Server server : servers) {
      server.shutdownNow();
      assertThat(server.awaitTermination(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void thereAreOnlySoMany() throws IOException {
    serve(new NewConnection.Limits(2, 1_000, PATIENCE_MILLIS));
    Socket first = connect();
    try (Socket second = connect()) {
      assertThat(isAnswered(first)).isTrue(); // so the next one is the third for the server, too
      assertThat(isAnswered(second)).isTrue();
      try (Socket third = connect()) {
        assertThat(isClosed(third)).isTrue();
      }
      first.close();
      await()
          .until(() -> {
            try (Socket next = connect()) {
              return isAnswered(next);
            }
          });
    }
  }

  @Test
  void oneThatSaysNothingIsClosed() throws IOException {
    serve(new NewConnection.Limits(2, 1_000, 100));
    try (Socket silent = connect()) {
      assertThat(isClosed(silent)).isTrue();
    }
  }

  @Test
  void oneThatSendsTooMuchIsClosed() throws IOException {
    serve(new NewConnection.Limits(2, 1_000, PATIENCE_MILLIS));
    try (Socket loud = connect()) {
      assertThat(isAnswered(loud)).isTrue();
      for (int sent = 0; sent <= 1_000; sent += SETTINGS.length) {
        loud.getOutputStream().write(SETTINGS);
      }
      assertThat(isClosed(loud)).isTrue();
    } catch (SocketException e) {
      // It was closed while this end was writing.
    }
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), servers.get(0).getPort());
    socket.setSoTimeout(PATIENCE_MILLIS / 2);
    return socket;
  }

  private static boolean isAnswered(Socket socket) {
    try {
      socket.getOutputStream().write(PREFACE.getBytes(US_ASCII));
      socket.getOutputStream().write(SETTINGS);
      return socket.getInputStream().read() >= 0;
    } catch (IOException e) {
      return false;
    }
  }

  /* Reads what is on the way. */
  private static boolean isClosed(Socket socket) throws IOException {
    try {
      var _ = socket.getInputStream().readAllBytes();
      return true;
    } catch (SocketException e) {
      return true; // reset
    }
  }
}
