// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.raft.internal.runtime.Ticker;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mutual TLS for the connections of a process, in both directions. Each handshake goes by the
 * certificates of that moment; connections that exist are left alone. Thread-safe.
 */
public final class Tls {

  private static final Logger LOG = LoggerFactory.getLogger(Tls.class);

  /* A second: the shortest that the platform knows. A resumed session would pass with a certificate
   * that is not trusted any more. */
  private static final long SESSION_SECONDS = 1;

  private static final Duration MAX_NOTICE = Duration.ofDays(14);
  private static final Duration REPEAT = Duration.ofDays(1);

  private final Supplier<Credentials> source;
  private final Supplier<Optional<String>> problem;
  private final SslContext server;
  private final SslContext client;
  private final RateLimitedLog warnings = new RateLimitedLog(LOG);
  private volatile List<X509Certificate> lastChain = List.of();

  // guarded by this
  private Optional<String> seen = Optional.empty();
  private Optional<String> said = Optional.empty();
  private Instant warned = Instant.MIN;

  private Tls(Supplier<Credentials> source, Supplier<Optional<String>> problem) {
    this.source = source;
    this.problem = problem;
    NewestKey key = new NewestKey(source);
    NewestTrust trust = new NewestTrust(source);
    this.server = context(SslContextBuilder.forServer(key).clientAuth(ClientAuth.REQUIRE), trust);
    this.client = context(SslContextBuilder.forClient().keyManager(key), trust);
  }

  /**
   * TLS from three PEM files, which are read again when they change.
   *
   * @throws InvalidArgumentException if they cannot be used; the message names the cause
   */
  public static Tls ofFiles(Path certificate, Path key, Path authorities) {
    PemFiles files = new PemFiles(certificate, key, authorities);
    return new Tls(files, files::problem);
  }

  /** TLS from managers whose answers may change. */
  public static Tls of(X509ExtendedKeyManager keys, X509TrustManager trust) {
    Credentials constant = new Credentials(keys, trust);
    return new Tls(() -> constant, Optional::empty);
  }

  private static SslContext context(SslContextBuilder builder, NewestTrust trust) {
    try {
      return GrpcSslContexts.configure(
              builder.trustManager(trust).sessionTimeout(SESSION_SECONDS), SslProvider.JDK)
          .build();
    } catch (SSLException e) {
      throw new InvalidArgumentException(
          "this JVM lacks the required TLS support: " + e.getMessage());
    }
  }

  /** For connections that come in; the other end must show a certificate. */
  public SslContext server() {
    return server;
  }

  /** For connections that go out. */
  public SslContext client() {
    return client;
  }

  /**
   * Why other replicas would not believe that this process runs on a host; empty when they would.
   */
  public Optional<String> flaw(String host) {
    return source.get().flaw(host);
  }

  /* The answers of managers cannot be held back. */
  Runnable serve(String host) {
    return source instanceof PemFiles files ? files.serve(host) : () -> {};
  }

  /** When the certificate in force, or one of its intermediate certificates, expires. */
  public Instant expires() {
    return chain().stream()
        .map(certificate -> certificate.getNotAfter().toInstant())
        .min(Instant::compareTo)
        .orElse(Instant.MAX);
  }

  /**
   * Looks for new files, and logs what needs an operator: files that cannot be used, and a
   * certificate that expires soon. To be called every now and then.
   */
  public synchronized void poll() {
    Optional<String> now = problem.get();
    // Only a state on which two polls agree: between them the last of three files may have been
    // written.
    if (now.equals(seen) && !now.equals(said)) {
      said = now;
      now.ifPresent(why ->
          LOG.warn(
              "could not load the new TLS files: {}; still using the previous"
                  + " certificate, which expires on {}",
              why,
              expires()));
    }
    seen = now;
    warnOfExpiry(Ticker.SYSTEM.now());
  }

  private void warnOfExpiry(Instant now) {
    List<X509Certificate> chain = chain();
    Instant end = expires();
    if (!chain.isEmpty() && now.isAfter(end.minus(notice(chain.get(0)))) && isDue(now)) {
      warned = now;
      LOG.warn(
          now.isBefore(end)
              ? "the TLS certificate expires on {}: renew it (no restart is needed)"
              : "the TLS certificate expired on {}, so new connections are refused: renew it (no"
                  + " restart is needed)",
          end);
    }
  }

  /* The application's key manager may throw. Then the last known certificate counts. */
  private List<X509Certificate> chain() {
    Throwable failure = ApplicationCode.failureOf(() -> lastChain = source.get().chain());
    if (failure != null) {
      warnings.say("the TLS key manager failed: " + ApplicationCode.describe(failure));
    }
    return lastChain;
  }

  private boolean isDue(Instant now) {
    return warned.equals(Instant.MIN) || now.isAfter(warned.plus(REPEAT));
  }

  /* Renewal is usual after two thirds of the lifetime; a warning before that would be noise. */
  private static Duration notice(X509Certificate certificate) {
    Duration fifth =
        Duration.between(
                certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant())
            .dividedBy(5);
    return fifth.compareTo(MAX_NOTICE) < 0 ? fifth : MAX_NOTICE;
  }
}
