// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import io.kvorum.raft.TlsOptions;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.UnaryOperator;
import javax.net.ssl.TrustManagerFactory;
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
    return authority.files(folder, authority.certify("127.0.0.1")).options().allowJoin("127.0.0.1");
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

    TlsOptions options() {
      return TlsOptions.pem(certificate, key, authorities);
    }
  }
}
