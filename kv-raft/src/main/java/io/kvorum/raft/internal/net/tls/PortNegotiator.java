// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How the connections begin that come to a replica's port: with TLS, in plain text, or either while
 * a group changes over. Each is a {@link NewConnection} first.
 */
public final class PortNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {

  private static final Logger LOG = LoggerFactory.getLogger(PortNegotiator.class);

  /* Each member has a handful of connections, and they may all come back at once. */
  private static final int MAX_NEWCOMERS = 256;
  private static final long TIMEOUT_MILLIS = 30_000;
  private static final long HANDSHAKE_SECONDS = 10;
  private static final long KEEPALIVE_SECONDS = 60;

  /* More than the network takes in before a call is inspected, which identifies the caller. */
  private static final long BYTES_BEFORE_CALL = 4L << 20;

  private final InternalProtocolNegotiator.@Nullable ProtocolNegotiator encrypted;
  private final InternalProtocolNegotiator.@Nullable ProtocolNegotiator plain;
  private final NewConnection.Limits limits;
  private final AtomicInteger newcomers = new AtomicInteger();
  private final RateLimitedLog warnings = new RateLimitedLog(LOG);

  PortNegotiator(@Nullable Tls tls, boolean takesPlainText, NewConnection.Limits limits) {
    this.encrypted = tls == null ? null : InternalProtocolNegotiators.serverTls(tls.server());
    this.plain = takesPlainText ? InternalProtocolNegotiators.serverPlaintext() : null;
    this.limits = limits;
  }

  /**
   * Has a server begin its connections this way.
   *
   * @param tls null when this replica has no certificate
   * @param longestMessage in bytes; in plain text a member is known by its first message, not
   *     before
   */
  public static void install(
      NettyServerBuilder server, @Nullable Tls tls, boolean takesPlainText, int longestMessage) {
    long bytes = BYTES_BEFORE_CALL + (takesPlainText ? longestMessage : 0);
    NewConnection.Limits limits = new NewConnection.Limits(MAX_NEWCOMERS, bytes, TIMEOUT_MILLIS);
    server
        .protocolNegotiator(new PortNegotiator(tls, takesPlainText, limits))
        // Frees connections whose other end is gone. Clients of gRPC take any number of pings.
        .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
        .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
  }

  NewConnection.Limits limits() {
    return limits;
  }

  /**
   * The next handler for a connection that begins with TLS or not; null when it is refused. A
   * replica without TLS answers in plain text: a peer that can do both then knows to fall back.
   */
  @Nullable ChannelHandler begin(boolean withTls, GrpcHttp2ConnectionHandler grpc) {
    InternalProtocolNegotiator.ProtocolNegotiator chosen =
        withTls && encrypted != null ? encrypted : plain;
    return chosen == null ? null : chosen.newHandler(grpc);
  }

  /** Logs why a connection is closed. */
  void complain(SocketAddress from, String why) {
    // Without the port, which differs each time.
    String host = from instanceof InetSocketAddress inet ? inet.getHostString() : "" + from;
    warnings.say("a connection from " + host + " has ended: " + why);
  }

  @Override
  public AsciiString scheme() {
    return AsciiString.of(encrypted == null ? "http" : "https");
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new NewConnection(this, grpc, newcomers);
  }

  @Override
  public void close() {
    // This negotiator holds nothing.
  }
}
