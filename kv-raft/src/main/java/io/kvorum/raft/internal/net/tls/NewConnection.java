// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLHandshakeException;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.grpc.netty.ProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.jspecify.annotations.Nullable;

/**
 * A connection that came in, until it is known to be a member's. It may take no more than its
 * {@link Limits}; its first byte tells whether it begins with TLS.
 *
 * <p>All but the static methods are called by the connection's own thread.
 */
public final class NewConnection extends ChannelInboundHandlerAdapter {

  /**
   * The limits for unidentified connections.
   *
   * @param connections how many there may be at a time
   * @param bytes how much each may send
   * @param millis after which a connection that makes no call is closed
   */
  public record Limits(int connections, long bytes, long millis) {}

  /** The key by which a call finds the connection that it came by. */
  private static final Attributes.Key<NewConnection> KEY = Attributes.Key.create("kvorum-newcomer");

  private static final int HANDSHAKE = 22; // the first byte of TLS; HTTP/2 begins with a letter

  private static final String PLAIN =
      "it did not use TLS, which this replica requires; configure tls(...) on all members";

  private final PortNegotiator port;
  private final GrpcHttp2ConnectionHandler grpc;
  private final AtomicInteger newcomers;
  private volatile @Nullable ChannelHandlerContext place;
  private volatile boolean calls;
  private boolean begun;
  private long received;

  NewConnection(PortNegotiator port, GrpcHttp2ConnectionHandler grpc, AtomicInteger newcomers) {
    this.port = port;
    this.grpc = grpc;
    this.newcomers = newcomers;
  }

  /** Takes note that a connection is used for a call. Any thread. */
  public static void calls(Attributes connection) {
    NewConnection newcomer = connection.get(KEY);
    if (newcomer != null) {
      newcomer.calls = true;
    }
  }

  /** Takes the limits off the connection that a call came by. Any thread. */
  public static void isKnown(Attributes connection) {
    NewConnection newcomer = connection.get(KEY);
    ChannelHandlerContext context = newcomer == null ? null : newcomer.place;
    if (context != null && !context.isRemoved()) {
      context.executor().execute(() -> leave(context));
    }
  }

  private static void leave(ChannelHandlerContext context) {
    if (!context.isRemoved()) {
      context.pipeline().remove(context.handler());
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    place = context;
    if (newcomers.incrementAndGet() > port.limits().connections()) {
      // Not at once: gRPC is not done with the beginning of the connection.
      String why =
          "the limit of "
              + port.limits().connections()
              + " unidentified connections has been reached";
      context.executor().execute(() -> refuse(context, why));
      return;
    }
    long timeout = port.limits().millis();
    var _ = context.executor().schedule(() -> endSilence(context), timeout, TimeUnit.MILLISECONDS);
  }

  private void endSilence(ChannelHandlerContext context) {
    if (!context.isRemoved() && !calls) {
      refuse(context, "it sent no request for " + port.limits().millis() + " ms");
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    newcomers.decrementAndGet();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    // gRPC begins with this event; it gets another event when the first byte is there.
    if (begun || !(event instanceof ProtocolNegotiationEvent)) {
      context.fireUserEventTriggered(event);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    received += bytes.readableBytes();
    if (received > port.limits().bytes()) {
      bytes.release();
      refuse(context, "it sent " + received + " bytes without identifying itself as a member");
      return;
    }
    if (!begun && bytes.isReadable()) {
      boolean withTls = bytes.getByte(bytes.readerIndex()) == HANDSHAKE;
      ChannelHandler chosen = port.begin(withTls, grpc);
      if (chosen == null) {
        bytes.release();
        refuse(context, PLAIN);
        return;
      }
      begun = true;
      context.pipeline().addAfter(context.name(), null, chosen);
      Attributes attributes = Attributes.newBuilder().set(KEY, this).build();
      context.fireUserEventTriggered(
          InternalProtocolNegotiationEvent.withAttributes(
              InternalProtocolNegotiationEvent.getDefault(), attributes));
      if (withTls) {
        watch(context);
      }
    }
    context.fireChannelRead(bytes);
  }

  /* gRPC does not report a failed handshake. */
  private void watch(ChannelHandlerContext context) {
    SslHandler tls = context.pipeline().get(SslHandler.class);
    if (tls == null) {
      port.complain(
          context.channel().remoteAddress(),
          "it uses TLS, but TLS is not configured on this replica");
      return;
    }
    var _ =
        tls.handshakeFuture()
            .addListener(handshake -> {
              if (handshake.cause() instanceof SSLHandshakeException e && !isGivenUp(e)) {
                port.complain(context.channel().remoteAddress(), reason(e));
              }
            });
  }

  /* The other end has closed in the middle: that end logs the reason itself. */
  private static boolean isGivenUp(SSLHandshakeException failure) {
    return String.valueOf(failure.getMessage()).startsWith("Insufficient buffer");
  }

  private static String reason(SSLHandshakeException failure) {
    String message = String.valueOf(failure.getMessage());
    if (message.startsWith("Empty client certificate chain")) {
      return "it presented no certificate";
    }
    return message.startsWith("Received fatal alert")
        ? "it refuses the certificate of this replica; see its log for the reason"
        : message;
  }

  private void refuse(ChannelHandlerContext context, String why) {
    port.complain(context.channel().remoteAddress(), why);
    var _ = context.close();
  }
}
