// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Ports for the tests of this module, which cannot use the test kit. */
public final class ReservedPort {

  private ReservedPort() {}

  /**
   * Returns a loopback port in TIME_WAIT. A server can listen on it, but for a minute Linux does
   * not hand it out as a free one.
   */
  public static int next() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort())) {
      server.accept().close();
      return client.getPort();
    }
  }
}
