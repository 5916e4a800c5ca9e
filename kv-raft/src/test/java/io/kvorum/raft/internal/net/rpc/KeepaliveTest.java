// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A socket that accepts nothing stands for a silent connection. */
class KeepaliveTest {

  private final List<ManagedChannel> channels = new CopyOnWriteArrayList<>();
  private final ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Server peer =
      RpcServer.of((request, sender) -> new CompletableFuture<>())
          .addTo(
              NettyServerBuilder.forAddress(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)))
          .build()
          .start();

  KeepaliveTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    channels.forEach(ManagedChannel::shutdownNow);
    peer.shutdownNow();
    silent.close();
  }

  @Test
  void aSilentChannelIsDeadWhenANewOneAnswers() {
    Keepalive keepalive = new Keepalive(() -> dial(peer.getPort()));
    ManagedChannel channel = inUse(silent.getLocalPort());
    await().atMost(Duration.ofMinutes(1)).until(() -> keepalive.findsDead(channel));
  }

  @Test
  void aPeerThatAnswersNothingKeepsItsChannel() {
    Keepalive keepalive = new Keepalive(() -> dial(silent.getLocalPort()));
    ManagedChannel channel = inUse(silent.getLocalPort());
    for (int look = 0; look < 100; look++) {
      assertThat(keepalive.findsDead(channel)).isFalse();
    }
    assertThat(channels).hasSizeGreaterThan(1);
  }

  @Test
  void anIdleChannelIsNotConnected() {
    ManagedChannel channel = dial(peer.getPort());
    assertThat(new Keepalive(() -> dial(peer.getPort())).findsDead(channel)).isFalse();
    assertThat(channel.getState(false)).isEqualTo(ConnectivityState.IDLE);
  }

  private ManagedChannel inUse(int port) {
    ManagedChannel channel = dial(port);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> channel.getState(true) != ConnectivityState.IDLE);
    return channel;
  }

  private ManagedChannel dial(int port) {
    ManagedChannel channel = GrpcNetwork.channel("127.0.0.1:" + port, 0, null);
    channels.add(channel);
    return channel;
  }
}
