// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.api.InvalidArgumentException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;

/**
 * The certificate to present and the authorities to trust, at one moment.
 *
 * @param keys hold the certificate and its key
 * @param trust trusts the authorities
 */
record Credentials(X509ExtendedKeyManager keys, X509TrustManager trust) {

  private static final String[] KEY_TYPES = {"EC", "RSA", "EdDSA", "RSASSA-PSS"};
  private static final char[] PASSWORD = {}; // of a key store that never leaves the memory
  private static final byte[] PROBE = {1}; // signed to see whether a key fits
  private static final PSSParameterSpec ANY_PSS =
      new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1);
  private static final Set<String> CERTIFICATE =
      Set.of("CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE");

  /**
   * Reads the three files and checks them as a whole.
   *
   * @param name of this reading, and of no other reading
   * @throws InvalidArgumentException if another replica with the same authorities would not trust
   *     the certificate, or a file cannot be read; the message names the cause
   */
  static Credentials read(Path certificate, Path key, Path authorities, String name) {
    PrivateKey secret = PrivateKeys.read(key);
    List<X509Certificate> given = certificates(certificate, "the certificate file");
    List<X509Certificate> believed = certificates(authorities, "the authorities' file");
    List<X509Certificate> chain = chain(given, secret);
    if (chain.isEmpty()) {
      throw new InvalidArgumentException(
          "the key in "
              + key
              + " does not belong to the certificate in "
              + certificate
              + "; use the private key with which the certificate was requested");
    }
    Credentials credentials = new Credentials(keys(name, secret, chain), trust(believed));
    String flaw = Distrust.ofOwn(chain, credentials.trust);
    if (flaw != null) {
      throw new InvalidArgumentException(
          "cannot set up TLS, because other replicas would refuse the certificate in "
              + certificate
              + ": "
              + flaw);
    }
    return credentials;
  }

  /** Why these credentials do not prove that a process runs on a host; empty when they do. */
  Optional<String> flaw(String host) {
    List<X509Certificate> chain = chain();
    if (chain.isEmpty()) {
      return Optional.of("the key manager has no certificate");
    }
    return CertificateNames.of(chain.get(0)).include(host)
        ? Optional.empty()
        : Optional.of(Distrust.ofHost(chain.get(0), host));
  }

  /** The certificate, then its intermediate certificates; empty when there is none. */
  List<X509Certificate> chain() {
    String alias = keys.chooseEngineClientAlias(KEY_TYPES, null, null);
    X509Certificate[] chain = alias == null ? null : keys.getCertificateChain(alias);
    return chain == null ? List.of() : List.of(chain);
  }

  static List<X509Certificate> certificates(Path file, String what) {
    List<X509Certificate> certificates = new ArrayList<>();
    List<Pem.Part> parts = Pem.read(file, what);
    for (Pem.Part part : parts) {
      if (CERTIFICATE.contains(part.label())) {
        try {
          certificates.add(
              (X509Certificate)
                  CertificateFactory.getInstance("X.509")
                      .generateCertificate(new ByteArrayInputStream(part.content())));
        } catch (CertificateException | RuntimeException e) {
          throw new InvalidArgumentException(
              what
                  + " "
                  + file
                  + " is damaged: cannot parse certificate number "
                  + (certificates.size() + 1)
                  + "; copy the file again");
        }
      }
    }
    if (certificates.isEmpty()) {
      throw new InvalidArgumentException(
          what + " " + file + " " + insteadOfCertificate(parts.get(0).label()));
    }
    return certificates;
  }

  private static String insteadOfCertificate(String label) {
    if (label.endsWith("CERTIFICATE REQUEST")) {
      return "is a certificate signing request; specify the certificate that the authority"
          + " issued for it";
    } else if (label.equals("PKCS7")) {
      return "is a PKCS#7 bundle; convert it with openssl pkcs7 -print_certs";
    }
    return "holds no certificate but a "
        + label
        + "; are the files given in the order certificate, key, authorities?";
  }

  /* The chain in the order that TLS wants, regardless of the order in the file. */
  private static List<X509Certificate> chain(List<X509Certificate> given, PrivateKey key) {
    List<X509Certificate> chain = new ArrayList<>();
    X509Certificate next =
        given.stream().filter(c -> belong(key, c.getPublicKey())).findFirst().orElse(null);
    while (next != null && !chain.contains(next)) {
      chain.add(next);
      X509Certificate last = next;
      next = given.stream().filter(c -> Distrust.isIssuer(c, last)).findFirst().orElse(null);
    }
    return List.copyOf(chain);
  }

  private static boolean belong(PrivateKey key, PublicKey shown) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      if (algorithm.equals("RSASSA-PSS") && key instanceof RSAKey rsa) {
        signature.setParameter(Objects.requireNonNullElse(rsa.getParams(), ANY_PSS));
      }
      signature.initSign(key);
      signature.update(PROBE);
      byte[] signed = signature.sign();
      signature.initVerify(shown);
      signature.update(PROBE);
      return signature.verify(signed);
    } catch (GeneralSecurityException | RuntimeException e) {
      return false; // of another algorithm, or with numbers that are no key
    }
  }

  private static X509ExtendedKeyManager keys(
      String name, PrivateKey key, List<X509Certificate> chain) {
    try {
      KeyStore store = empty();
      store.setKeyEntry(name, key, PASSWORD, chain.toArray(X509Certificate[]::new));
      KeyManagerFactory factory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(store, PASSWORD);
      return (X509ExtendedKeyManager) factory.getKeyManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new InvalidArgumentException(
          "cannot set up TLS: this JVM cannot use the private key: " + e.getMessage());
    }
  }

  static X509TrustManager trust(List<X509Certificate> authorities) {
    try {
      KeyStore store = empty();
      for (X509Certificate authority : authorities) {
        store.setCertificateEntry("a" + store.size(), authority);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new InvalidArgumentException(
          "this JVM cannot use the CA certificates: " + e.getMessage());
    }
  }

  private static KeyStore empty() throws GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try {
      store.load(null, PASSWORD);
    } catch (IOException e) {
      throw new GeneralSecurityException(e); // of nothing it reads nothing
    }
    return store;
  }
}
