// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.raft.internal.runtime.Ticker;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptors;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * Whether a replica begins its connections to others with TLS. While a group changes over, the
 * replica begins with TLS and remembers which peers answer in plain text. Thread-safe.
 */
public final class Dialling {

  /** All connections are in plain text. */
  public static final Dialling PLAIN = new Dialling(null, false, List.of());

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final @Nullable Tls tls;
  private final boolean fallsBack;
  private final List<ClientInterceptor> taps;
  private final Set<String> plain = ConcurrentHashMap.newKeySet();
  private volatile Runnable changed = () -> {};
  private volatile long polledNanos = Ticker.SYSTEM.nanos() - PERIOD_NANOS;

  private Dialling(@Nullable Tls tls, boolean fallsBack, List<ClientInterceptor> taps) {
    this.taps = taps;
    this.tls = tls;
    this.fallsBack = fallsBack;
  }

  /**
   * Connections with TLS.
   *
   * @param fallsBack whether peers without TLS are talked to in plain text
   */
  public static Dialling with(Tls tls, boolean fallsBack) {
    return new Dialling(tls, fallsBack, List.of());
  }

  Dialling through(ClientInterceptor tap) {
    return new Dialling(tls, fallsBack, List.of(tap));
  }

  /** The channel for calls: the connection itself, unless a test has set a {@link Wiretap}. */
  public Channel calls(Channel connection) {
    return ClientInterceptors.intercept(connection, taps);
  }

  /** To be run when {@link #to} has changed for an address. */
  public void onChange(Runnable action) {
    if (fallsBack) { // else it never changes, and PLAIN would keep the last node for good
      changed = action;
    }
  }

  /** For a connection to this address; null for plain text. */
  public @Nullable SslContext to(String address) {
    return tls == null || plain.contains(address) ? null : tls.client();
  }

  /** Begins a channel in one of these ways. */
  public static NettyChannelBuilder begin(NettyChannelBuilder channel, @Nullable SslContext tls) {
    return tls == null ? channel.usePlaintext() : channel.sslContext(tls);
  }

  /** Checks the certificates; to be called every now and then. */
  public void poll() {
    long now = Ticker.SYSTEM.nanos();
    if (tls != null && now - polledNanos > PERIOD_NANOS) {
      polledNanos = now;
      tls.poll();
    }
  }

  /** Learns from the end of a connection how to begin the next connection. */
  public void ended(String address, boolean withTls, Throwable cause) {
    if (!fallsBack) {
      return;
    }

    boolean known =
        withTls ? answeredInPlainText(cause) && plain.add(address) : plain.remove(address);
    if (known) {
      changed.run();
    }
  }

  private static boolean answeredInPlainText(Throwable cause) {
    for (Throwable t = cause; t != null; t = t.getCause()) {
      if (t instanceof NotSslRecordException) {
        return true;
      }
    }
    return false;
  }
}
