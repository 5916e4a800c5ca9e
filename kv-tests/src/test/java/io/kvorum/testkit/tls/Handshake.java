// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/** Connects to replicas as Java's own TLS does, with a certificate or without. */
final class Handshake {

  private static final int PATIENCE_MILLIS = 20_000;

  private final SSLContext context = SSLContext.getInstance("TLS");

  /**
   * @param believed the authority of the replicas
   * @param shown the certificate of this end; none when it is left out
   */
  Handshake(TestAuthority believed, X509Bundle... shown)
      throws GeneralSecurityException, IOException {
    KeyManager[] keys = {};
    for (X509Bundle bundle : shown) {
      KeyStore store = bundle.toKeyStore(new char[0]);
      KeyManagerFactory factory = KeyManagerFactory.getInstance("PKIX");
      factory.init(store, new char[0]);
      keys = factory.getKeyManagers();
    }
    context.init(keys, new TrustManager[] {believed.trust()}, null);
  }

  /**
   * The certificate that a replica shows.
   *
   * @throws SSLException if it refuses this end
   */
  X509Certificate with(String address) throws IOException {
    int colon = address.lastIndexOf(':');
    try (SSLSocket socket =
        (SSLSocket)
            context
                .getSocketFactory()
                .createSocket(
                    address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)))) {
      socket.setSoTimeout(PATIENCE_MILLIS);
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket.startHandshake();
      // A refusal may come after the handshake. Else the server speaks first in HTTP/2.
      if (socket.getInputStream().read() < 0) {
        throw new SSLException("closed");
      }
      return (X509Certificate) socket.getSession().getPeerCertificates()[0];
    }
  }
}
