// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Takes the connections that one host makes to another host, and passes their bytes on. */
final class Relay implements AutoCloseable {

  private static final int BUFFER_BYTES = 64 * 1024;

  private final ServerSocket server;
  private final InetSocketAddress target;
  private final Direction there;
  private final Direction back;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  Relay(InetSocketAddress listen, InetSocketAddress target, Direction there, Direction back)
      throws IOException {
    this.target = target;
    this.there = there;
    this.back = back;
    this.server = new ServerSocket();
    server.setReuseAddress(true);
    server.bind(listen);
    run("accepts", this::accept);
  }

  private void accept() throws IOException {
    while (true) {
      Socket from = server.accept();
      sockets.add(from);
      run("connects", () -> connect(from));
    }
  }

  private void connect(Socket from) throws IOException, InterruptedException {
    there.travel();
    Socket to = new Socket();
    sockets.add(to);
    try {
      to.connect(target);
    } catch (IOException e) {
      end(from, to); // the target does not listen
      return;
    }
    from.setTcpNoDelay(true);
    to.setTcpNoDelay(true);
    long thereEpoch = there.epoch();
    long backEpoch = back.epoch();
    run("sends", () -> pass(from, to, there, thereEpoch));
    run("answers", () -> pass(to, from, back, backEpoch));
  }

  private void pass(Socket from, Socket to, Direction direction, long epoch)
      throws IOException, InterruptedException {
    try {
      InputStream in = from.getInputStream();
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        direction.travel();
        if (direction.epoch() == epoch) {
          to.getOutputStream().write(buffer, 0, count);
        }
      }
    } finally {
      direction.travel(); // the end of the connection is delayed too
      if (direction.epoch() == epoch) {
        end(from, to);
      } else {
        end(from);
      }
    }
  }

  private void end(Socket... ends) throws IOException {
    for (Socket socket : ends) {
      socket.close();
      sockets.remove(socket);
    }
  }

  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  private void run(String what, Task task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (IOException | InterruptedException e) {
                // A connection has ended, as connections do: both ends are closed.
              }
            },
            "relay to " + target + " " + what);
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() {
    try {
      server.close();
      for (Socket socket : sockets) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("closing " + server, e);
    }
  }
}
