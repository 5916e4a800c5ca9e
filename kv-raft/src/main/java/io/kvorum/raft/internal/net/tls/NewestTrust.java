// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts the authorities that are in force when a handshake ends. A server must have a certificate
 * for the host that was dialled. Each refusal is one sentence that names the cause.
 */
final class NewestTrust extends X509ExtendedTrustManager {

  /* A name with a final dot, or with its port: gRPC leaves that on a name that URIs forbid. */
  private static final Pattern UNUSUAL_NAME = Pattern.compile("([^:]+)(:[0-9]+|\\.)");

  private final Supplier<Credentials> source;

  NewestTrust(Supplier<Credentials> source) {
    this.source = source;
  }

  /* Java's own managers judge the algorithms, too, when they know the connection. */
  private interface Judgement {
    void by(X509ExtendedTrustManager trust) throws CertificateException;
  }

  private interface PlainJudgement {
    void by(X509TrustManager trust) throws CertificateException;
  }

  private void check(X509Certificate[] chain, Judgement full, PlainJudgement plain)
      throws CertificateException {
    X509TrustManager trust = source.get().trust();
    try {
      if (trust instanceof X509ExtendedTrustManager extended) {
        full.by(extended);
      } else {
        plain.by(trust);
      }
    } catch (CertificateException e) {
      throw new CertificateException(Distrust.why(chain, trust, e), e);
    }
  }

  private static void checkHost(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    String host = engine.getPeerHost();
    Matcher unusual = UNUSUAL_NAME.matcher(host == null ? "" : host);
    if (unusual.matches()) {
      host = unusual.group(1);
      // Java would compare the name a second time, and refuses these names regardless of the
      // certificate.
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("");
      engine.setSSLParameters(parameters);
    }
    checkHost(chain, host);
  }

  private static void checkHost(X509Certificate[] chain, @Nullable String host)
      throws CertificateException {
    if (host != null && !CertificateNames.of(chain[0]).include(host)) {
      throw new CertificateException(Distrust.ofHost(chain[0], host));
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(
        chain,
        trust -> trust.checkClientTrusted(chain, authType, engine),
        trust -> trust.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkHost(chain, engine);
    check(
        chain,
        trust -> trust.checkServerTrusted(chain, authType, engine),
        trust -> trust.checkServerTrusted(chain, authType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(
        chain,
        trust -> trust.checkClientTrusted(chain, authType, socket),
        trust -> trust.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkHost(chain, ((SSLSocket) socket).getHandshakeSession().getPeerHost());
    check(
        chain,
        trust -> trust.checkServerTrusted(chain, authType, socket),
        trust -> trust.checkServerTrusted(chain, authType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(
        chain,
        trust -> trust.checkClientTrusted(chain, authType),
        trust -> trust.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(
        chain,
        trust -> trust.checkServerTrusted(chain, authType),
        trust -> trust.checkServerTrusted(chain, authType));
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return source.get().trust().getAcceptedIssuers();
  }
}
