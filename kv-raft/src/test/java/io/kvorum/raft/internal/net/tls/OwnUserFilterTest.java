// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

@EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: the user of a socket")
class OwnUserFilterTest {

  private final OwnUserFilter filter = new OwnUserFilter();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOwnUserIsAdmittedWhileItsSocketIsOpen(boolean isOnlyIpv4) throws IOException {
    try (ServerSocketChannel port =
        ServerSocketChannel.open()
            .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
      SocketAddress node = port.getLocalAddress();
      SocketAddress caller;
      try (SocketChannel socket =
          isOnlyIpv4 ? SocketChannel.open(StandardProtocolFamily.INET) : SocketChannel.open()) {
        socket.connect(node);
        caller = socket.getLocalAddress();
        assertThat(call(connection(caller, node))).isEqualTo(Status.Code.OK);
      }
      assertThat(call(connection(caller, node))).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  /* The kernel's list is no snapshot, and may miss a socket as it misses one that connects late. */
  @Test
  void aFailedLookupRefusesOneCallAndNotItsConnection() throws IOException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (ServerSocketChannel port = ServerSocketChannel.open().bind(anyPort);
        SocketChannel socket = SocketChannel.open().bind(anyPort)) {
      Attributes connection = connection(socket.getLocalAddress(), port.getLocalAddress());
      Status.Code early = call(connection);
      socket.connect(port.getLocalAddress());

      assertThat(call(connection)).isEqualTo(Status.Code.OK);
      assertThat(early).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  @Test
  void aCallerThatHasGoneCausesNoWarning() {
    Logger log = (Logger) LoggerFactory.getLogger(OwnUserFilter.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    InetSocketAddress closed = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try {
      assertThat(call(connection(closed, closed))).isEqualTo(Status.Code.UNAVAILABLE);
    } finally {
      log.detachAppender(lines);
    }

    assertThat(lines.list).isEmpty();
  }

  private Attributes connection(SocketAddress caller, SocketAddress node) {
    return filter.transportReady(
        Attributes.newBuilder()
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, caller)
            .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, node)
            .build());
  }

  private Status.Code call(Attributes connection) {
    CompletableFuture<Status> end = new CompletableFuture<>();
    ServerCall<String, String> call =
        new ServerCall<>() {
          @Override
          public Attributes getAttributes() {
            return connection;
          }

          @Override
          public void close(Status status, Metadata trailers) {
            end.complete(status);
          }

          @Override
          public void request(int messages) {}

          @Override
          public void sendHeaders(Metadata headers) {}

          @Override
          public void sendMessage(String message) {}

          @Override
          public boolean isCancelled() {
            return false;
          }

          @Override
          public MethodDescriptor<String, String> getMethodDescriptor() {
            throw new UnsupportedOperationException();
          }
        };
    var _ =
        filter.interceptCall(
            call,
            new Metadata(),
            (admitted, headers) -> {
              admitted.close(Status.OK, headers);
              return new ServerCall.Listener<String>() {};
            });
    return end.getNow(Status.UNKNOWN).getCode();
  }
}
