// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Ports of the loopback interface that were free when they were chosen.
 *
 * <pre>{@code
 * Object[] ports = FreePorts.choose(3).toArray();
 * String group =
 *     String.format(Locale.ROOT, "n1=127.0.0.1:%d,n2=127.0.0.1:%d,n3=127.0.0.1:%d", ports);
 * KvNode.Builder n1 = KvNode.builder().dataDir(dir).group(group).peer("n1");
 * }</pre>
 *
 * <p>A node that is closed restarts on the same port, so no other process may take the port
 * meanwhile. The ports lie below the ports that Linux, macOS and Windows give to outgoing
 * connections. Each process takes its ports from a block of its own, and reserves the block by
 * listening on the first port of the block until the process ends.
 */
public final class FreePorts {

  private static final int LOWEST = 20_000;
  private static final int BLOCK = 400;
  private static final int BLOCKS = 31; // the last block ends below 32768

  // guarded by the class
  private static @Nullable ServerSocket block;
  private static int last;

  private FreePorts() {}

  /** Returns {@code count} different free ports. */
  public static List<Integer> choose(int count) {
    synchronized (FreePorts.class) {
      return chooseNext(count);
    }
  }

  private static List<Integer> chooseNext(int count) {
    List<ServerSocket> sockets = new ArrayList<>();
    List<Integer> ports = new ArrayList<>();
    try {
      // Hold all ports open at once, so that they differ.
      for (int i = 0; i < count; i++) {
        ServerSocket socket = next();
        sockets.add(socket);
        ports.add(socket.getLocalPort());
      }
      for (ServerSocket socket : sockets) {
        socket.close();
      }
      return ports;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot find free ports", e);
    }
  }

  /* Round robin, so that a port stays unused for a while before it is chosen again. */
  private static ServerSocket next() throws IOException {
    ServerSocket own = block == null ? takeBlock() : block;
    block = own;
    for (int tries = 1; own != null && tries < BLOCK; tries++) {
      last = last % (BLOCK - 1) + 1;
      ServerSocket socket = listen(own.getLocalPort() + last);
      if (socket != null) {
        return socket;
      }
    }
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress()); // any free port
  }

  private static @Nullable ServerSocket takeBlock() throws IOException {
    int first = ThreadLocalRandom.current().nextInt(BLOCKS);
    for (int i = 0; i < BLOCKS; i++) {
      ServerSocket socket = listen(LOWEST + (first + i) % BLOCKS * BLOCK);
      if (socket != null) {
        return socket;
      }
    }
    return null;
  }

  private static @Nullable ServerSocket listen(int port) throws IOException {
    try {
      return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    } catch (BindException e) {
      return null; // the port is in use
    }
  }
}
