// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Presents the certificate that is in force when a handshake begins. A handshake asks for a name
 * first, then for the key and the certificate of that name; the former credentials are kept for
 * handshakes during which the files have changed.
 *
 * <p>The certificate is presented whichever authorities the other end asks for: a refusal that
 * names the authority says more than a refusal for a missing certificate.
 */
final class NewestKey extends X509ExtendedKeyManager {

  private final Supplier<Credentials> source;

  // guarded by this
  private Credentials last;
  private Credentials former;

  NewestKey(Supplier<Credentials> source) {
    this.source = source;
    this.last = source.get();
    this.former = last;
  }

  private synchronized X509ExtendedKeyManager newest() {
    Credentials now = source.get();
    if (!now.equals(last)) {
      former = last;
      last = now;
    }
    return now.keys();
  }

  private synchronized X509ExtendedKeyManager holding(String alias) {
    return last.keys().getPrivateKey(alias) != null ? last.keys() : former.keys();
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
    return newest().chooseEngineClientAlias(keyType, null, engine);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
    return newest().chooseEngineServerAlias(keyType, null, engine);
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return newest().chooseClientAlias(keyType, null, socket);
  }

  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return newest().chooseServerAlias(keyType, null, socket);
  }

  @Override
  public X509Certificate @Nullable [] getCertificateChain(String alias) {
    return holding(alias).getCertificateChain(alias);
  }

  @Override
  public @Nullable PrivateKey getPrivateKey(String alias) {
    return holding(alias).getPrivateKey(alias);
  }

  @Override
  public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return newest().getClientAliases(keyType, null);
  }

  @Override
  public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return newest().getServerAliases(keyType, null);
  }
}
