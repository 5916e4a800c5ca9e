// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PortProbeTest {

  private static final Duration SHORT = Duration.ofMillis(20);

  private int attempts;

  @Test
  void aPortThatAcceptsNothingIsDeaf() throws IOException {
    try (ServerSocket port = listen()) {
      PortProbe probe = probe("127.0.0.1", port.getLocalPort(), SHORT);
      assertThat(probe.findsDeaf(true)).isFalse();
      assertThat(poll(probe, PortProbe.MAX_FAILURES - 1)).isFalse();
      assertThat(poll(probe, 1)).isTrue();
    }
  }

  @Test
  void theFailuresOfSeveralShortagesDoNotAddUp() throws IOException {
    try (ServerSocket port = listen()) {
      PortProbe probe = probe("127.0.0.1", port.getLocalPort(), SHORT);
      for (int i = 0; i < 3; i++) {
        assertThat(probe.findsDeaf(true)).isFalse();
        assertThat(poll(probe, PortProbe.MAX_FAILURES - 1)).isFalse();
      }
    }
  }

  @Test
  void thePortIsProbedOnlyWhenAShortageHasPassed() throws IOException {
    try (ServerSocket port = listen()) {
      PortProbe probe = probe("127.0.0.1", port.getLocalPort(), SHORT);
      assertThat(poll(probe, 100)).isFalse();
      for (int i = 0; i < 100; i++) {
        assertThat(probe.findsDeaf(true)).isFalse();
      }
      assertThat(attempts).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "localhost", "0.0.0.0"})
  void aSoundServerIsProbedOnceForEachShortage(String host) throws Exception {
    Server server =
        Transport.PLAIN
            .secure(NettyServerBuilder.forAddress(new InetSocketAddress(host, 0)), 1_000)
            .build()
            .start();
    try {
      PortProbe probe = probe(host, server.getPort(), PortProbe.TIMEOUT);
      for (int shortages = 1; shortages <= 10; shortages++) {
        assertThat(probe.findsDeaf(true)).isFalse();
        assertThat(poll(probe, 10)).isFalse();
        assertThat(attempts).isEqualTo(shortages);
      }
    } finally {
      server.shutdownNow().awaitTermination();
    }
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  }

  private PortProbe probe(String host, int port, Duration timeout) {
    return new PortProbe(
        new PeerAddress("n1", host, port),
        timeout,
        attempt -> {
          attempts++;
          attempt.run();
        });
  }

  private static boolean poll(PortProbe probe, int times) {
    boolean isDeaf = false;
    for (int i = 0; i < times; i++) {
      isDeaf |= probe.findsDeaf(false);
    }
    return isDeaf;
  }
}
