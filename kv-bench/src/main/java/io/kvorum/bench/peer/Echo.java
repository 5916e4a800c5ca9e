// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import io.kvorum.bench.driver.Median;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Answers each byte with itself, so that another replica can time the network. */
final class Echo implements AutoCloseable {

  private static final int PATIENCE_MILLIS = 30_000;

  private final ServerSocket server;

  /** Listens on any free port of this address. */
  Echo(String host) throws IOException {
    server = new ServerSocket(0, 1, InetAddress.getByName(host));
    Thread thread = new Thread(this::serve, "echo");
    thread.setDaemon(true);
    thread.start();
  }

  int port() {
    return server.getLocalPort();
  }

  private void serve() {
    while (!server.isClosed()) {
      try (Socket caller = server.accept()) {
        caller.setTcpNoDelay(true);
        caller.setSoTimeout(PATIENCE_MILLIS);
        caller.getInputStream().transferTo(caller.getOutputStream());
      } catch (IOException e) {
        // Closed, or the connection broke, which its caller reports.
      }
    }
  }

  /** The median time of {@code rounds} round trips to an echo. */
  static double medianMicros(String host, int port, int rounds) throws IOException {
    try (Socket socket = new Socket()) {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(PATIENCE_MILLIS);
      socket.connect(new InetSocketAddress(host, port), PATIENCE_MILLIS);
      double[] micros = new double[rounds];
      for (int i = 0; i < rounds; i++) {
        long start = System.nanoTime();
        socket.getOutputStream().write(1);
        if (socket.getInputStream().read() < 0) {
          throw new IOException(
              "the echo server at " + host + ":" + port + " closed the connection");
        }
        micros[i] = (System.nanoTime() - start) / 1e3;
      }
      return Median.of(micros);
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
