// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.Locale;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SystemPropertyTlsKeyManagersProvider;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionFactory;

/*
 * Implementation notes. At a request's time limit the SDK closes its connection, and the JDK makes
 * that close wait in two cases. A TLS socket waits for a blocked write, unless SO_LINGER is 0. The
 * stream of an answer waits for a blocked read, so a read must time out by itself. The SDK's
 * builder has a setting for neither.
 */

/** Opens connections that end at their request's time limit, with the SDK's proxy settings. */
final class Connections implements UrlConnectionFactory, ExecutionInterceptor {

  /** For the answer to an upload, however long its limit is. */
  private static final Duration LONGEST_SILENCE = Bucket.TIMEOUT.multipliedBy(6);

  /* The SDK calls both interfaces on the thread of the request. */
  private static final ThreadLocal<Duration> LIMIT = new ThreadLocal<>();

  private final ProxyConfiguration proxy = ProxyConfiguration.builder().build();
  private final SSLSocketFactory sockets;

  /**
   * @param trusted null for the authorities of the JVM
   */
  Connections(TrustManager @Nullable [] trusted) {
    try {
      SSLContext tls = SSLContext.getInstance("TLS");
      tls.init(SystemPropertyTlsKeyManagersProvider.create().keyManagers(), trusted, null);
      sockets = new WithoutLinger(tls.getSocketFactory());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM has no TLS", e);
    }
  }

  @Override
  public void beforeTransmission(Context.BeforeTransmission call, ExecutionAttributes unused) {
    LIMIT.set(
        call.request()
            .overrideConfiguration()
            .flatMap(own -> own.apiCallAttemptTimeout())
            .orElse(Bucket.TIMEOUT));
  }

  @Override
  public HttpURLConnection createConnection(URI uri) {
    HttpURLConnection connection;
    try {
      connection = open(uri);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (connection instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(sockets);
    }
    connection.setConnectTimeout((int) Bucket.TIMEOUT.toMillis());
    connection.setReadTimeout((int) Math.min(LIMIT.get().toMillis(), LONGEST_SILENCE.toMillis()));
    return connection;
  }

  private HttpURLConnection open(URI uri) throws IOException {
    String host = uri.getHost().toLowerCase(Locale.ROOT);
    if (proxy.host() == null || proxy.nonProxyHosts().stream().anyMatch(host::matches)) {
      return (HttpURLConnection) uri.toURL().openConnection();
    }
    Proxy via =
        new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.host(), proxy.port()));
    HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(via);
    if (proxy.username() != null && proxy.password() != null) {
      byte[] login = (proxy.username() + ":" + proxy.password()).getBytes(UTF_8);
      connection.setRequestProperty(
          "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }
    return connection;
  }

  private static final class WithoutLinger extends SSLSocketFactory {

    private final SSLSocketFactory tls;

    WithoutLinger(SSLSocketFactory tls) {
      this.tls = tls;
    }

    private static Socket set(Socket socket) throws IOException {
      socket.setSoLinger(true, 0);
      return socket;
    }

    @Override
    public Socket createSocket() throws IOException {
      return set(tls.createSocket());
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean closesPlain)
        throws IOException {
      return set(tls.createSocket(plain, host, port, closesPlain));
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return set(tls.createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return set(tls.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort)
        throws IOException {
      return set(tls.createSocket(host, port, local, localPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
        throws IOException {
      return set(tls.createSocket(host, port, local, localPort));
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return tls.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return tls.getSupportedCipherSuites();
    }
  }
}
