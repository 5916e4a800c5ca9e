// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.node.resources.PeerAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds out that the node's port accepts no connections after a heap shortage. After an error in
 * accepting, Netty closes the port (NIO), or pauses it and needs memory to resume (epoll). The old
 * connections go on working, so the node passes its self-test.
 *
 * <p>The probe is a connection that sends nothing. The server closes it, with or without TLS. One
 * thread at a time polls.
 */
final class PortProbe {

  /** Counted in attempts, so a pause of the process uses up only one of them. */
  static final int MAX_FAILURES = 6;

  static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final InetSocketAddress address;
  private final int timeoutMillis;
  private final Executor threads;
  private boolean isDue;
  private volatile boolean isRunning;
  private final AtomicInteger failures = new AtomicInteger();

  PortProbe(PeerAddress bound, Duration timeout, Executor threads) {
    // Resolved now, as the server does: later the name may stand for another host.
    InetSocketAddress own = new InetSocketAddress(bound.host(), bound.port());
    this.address =
        own.isUnresolved() || !own.getAddress().isAnyLocalAddress()
            ? own
            : new InetSocketAddress(InetAddress.getLoopbackAddress(), bound.port());
    this.timeoutMillis = Math.toIntExact(timeout.toMillis());
    this.threads = threads;
  }

  /**
   * Probes the port once a shortage has passed, until it answers. Never blocks.
   *
   * @param heapRanOut since the last poll
   */
  boolean findsDeaf(boolean heapRanOut) {
    if (heapRanOut) {
      isDue = true;
      failures.set(0); // a process that is short of memory answers late
    } else if (!isRunning && (isDue || failures.get() > 0)) {
      isDue = false;
      isRunning = true;
      threads.execute(this::attempt);
    }
    return failures.get() >= MAX_FAILURES;
  }

  private void attempt() {
    try {
      if (isDeaf()) {
        failures.incrementAndGet();
      } else {
        failures.set(0);
      }
    } finally {
      isRunning = false;
    }
  }

  private boolean isDeaf() {
    boolean isConnected = false;
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(address, timeoutMillis);
      isConnected = true;
      socket.shutdownOutput();
      socket.setSoTimeout(timeoutMillis);
      var _ = socket.getInputStream().read();
      return false;
    } catch (ConnectException closed) {
      return true;
    } catch (SocketTimeoutException e) {
      return isConnected; // otherwise a firewall may drop the probe
    } catch (IOException e) {
      return false; // such as a lack of file descriptors, which says nothing about the port
    }
  }
}
