// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import io.kvorum.raft.TlsOptions;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;

/** An authority that certifies hosts for a test. */
public final class TestAuthority {

  private final X509Bundle authority;

  TestAuthority(String name) {
    this.authority =
        made(() -> valid().subject("CN=" + name).setIsCertificateAuthority(true).buildSelfSigned());
  }

  /** Options for any number of nodes on loopback, with their files in a folder. */
  public static TlsOptions forLoopback(Path folder) {
    TestAuthority authority = new TestAuthority("loopback");
    return authority
        .files(folder, authority.certify("127.0.0.1"))
        .withoutRule()
        .allowJoin("127.0.0.1");
  }

  /**
   * As {@link #forLoopback}, with managers that run this code before they present a certificate, or
   * check a client.
   */
  public static Supplier<TlsOptions> withManagers(Runnable inKeys, Runnable inTrust) {
    TestAuthority authority = new TestAuthority("loopback");
    return () ->
        TlsOptions.managers(
                new KeyManager[] {new OneKey(authority.certify("127.0.0.1"), inKeys)},
                new TrustManager[] {new HookedTrust(authority.trust(), inTrust)})
            .allowJoin("127.0.0.1");
  }

  private record HookedTrust(X509TrustManager trust, Runnable hook) implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      hook.run();
      trust.checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      trust.checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return trust.getAcceptedIssuers();
    }
  }

  private static final class OneKey extends X509ExtendedKeyManager {
    private static final String ALIAS = "key";

    private final X509Bundle bundle;
    private final Runnable hook;

    OneKey(X509Bundle bundle, Runnable hook) {
      this.bundle = bundle;
      this.hook = hook;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      hook.run();
      return bundle.getCertificatePath();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return bundle.getKeyPair().getPrivate();
    }

    @Override
    public String chooseClientAlias(String[] type, Principal[] issuers, Socket socket) {
      return ALIAS;
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return ALIAS;
    }

    @Override
    public String chooseEngineClientAlias(String[] type, Principal[] issuers, SSLEngine engine) {
      return ALIAS;
    }

    @Override
    public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
      return ALIAS;
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[] {ALIAS};
    }
  }

  private interface Making {
    X509Bundle make() throws Exception;
  }

  private static X509Bundle made(Making making) {
    try {
      return making.make();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static CertificateBuilder valid() {
    Instant now = Instant.now();
    return new CertificateBuilder()
        .ecp256()
        .notBefore(now.minus(1, ChronoUnit.HOURS))
        .notAfter(now.plus(100, ChronoUnit.DAYS));
  }

  /** A certificate for these hosts, names or addresses of IPv4, valid for 100 days. */
  X509Bundle certify(String... hosts) {
    return certify(builder -> builder, hosts);
  }

  /** The same with some other properties. */
  X509Bundle certify(UnaryOperator<CertificateBuilder> properties, String... hosts) {
    CertificateBuilder builder = valid().subject("CN=" + hosts[0]);
    for (String host : hosts) {
      if (Character.isDigit(host.charAt(0))) {
        builder.addSanIpAddress(host);
      } else {
        builder.addSanDnsName(host);
      }
    }
    return made(() -> properties.apply(builder).buildIssuedBy(authority));
  }

  /** Believes this authority and no other one. */
  X509TrustManager trust() {
    try {
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setCertificateEntry("authority", authority.getCertificate());
      factory.init(store);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (IOException | GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  String pem() {
    return authority.getCertificatePEM();
  }

  /** Writes the files of one process into a folder. */
  TlsFiles files(Path folder, X509Bundle certificate) {
    TlsFiles files = new TlsFiles(folder);
    files.write(certificate, pem());
    return files;
  }

  /** The three files of a process. */
  record TlsFiles(Path certificate, Path key, Path authorities) {

    TlsFiles(Path folder) {
      this(folder.resolve("cert.pem"), folder.resolve("key.pem"), folder.resolve("ca.pem"));
    }

    void write(X509Bundle bundle, String trusted) {
      write(certificate, bundle.getCertificatePathPEM());
      write(key, bundle.getPrivateKeyPEM());
      write(authorities, trusted);
    }

    static void write(Path file, String text) {
      try {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Every certificate of the authorities may join. */
    TlsOptions options() {
      return withoutRule().allowJoin("*");
    }

    TlsOptions withoutRule() {
      return TlsOptions.pem(certificate, key, authorities);
    }
  }
}
