// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.raft.internal.runtime.Ticker;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Says in one sentence why a certificate is not trusted, where Java only reports failed paths. */
final class Distrust {

  private static final String KEY_EXCHANGE = "UNKNOWN"; // of no connection, as in TLS 1.3
  private static final String SERVER = "1.3.6.1.5.5.7.3.1";
  private static final String CLIENT = "1.3.6.1.5.5.7.3.2";
  private static final String ANY = "2.5.29.37.0";

  private Distrust() {}

  /**
   * The flaw that peers with the same authorities would find in this chain; null if there is none.
   */
  static @Nullable String ofOwn(List<X509Certificate> chain, X509TrustManager trust) {
    X509Certificate[] array = chain.toArray(X509Certificate[]::new);
    try {
      trust.checkClientTrusted(array, KEY_EXCHANGE);
      trust.checkServerTrusted(array, KEY_EXCHANGE);
      return null;
    } catch (CertificateException e) {
      return why(array, trust, e);
    }
  }

  /** Why a chain was refused with that exception. */
  @SuppressWarnings("ReferenceEquality")
  static String why(X509Certificate[] chain, X509TrustManager trust, CertificateException refused) {
    Instant now = Ticker.SYSTEM.now().truncatedTo(ChronoUnit.SECONDS);
    for (X509Certificate certificate : chain) {
      Instant begin = certificate.getNotBefore().toInstant();
      Instant end = certificate.getNotAfter().toInstant();
      if (now.isAfter(end)) {
        return name(certificate) + " has expired on " + end;
      } else if (now.isBefore(begin)) {
        return name(certificate)
            + " is not valid before "
            + begin
            + ", and it is "
            + now
            + " here; if that is wrong, set the clock";
      }
    }
    X509Certificate last = chain[chain.length - 1];
    List<X509Certificate> authorities = List.of(trust.getAcceptedIssuers());
    if (authorities.stream().noneMatch(a -> a.equals(last) || isIssuer(a, last))) {
      return name(last)
          + " was issued by \""
          + last.getIssuerX500Principal().getName()
          + "\", which is none of the authorities "
          + authorities.stream()
              .map(a -> '"' + a.getSubjectX500Principal().getName() + '"')
              .toList()
          + (authorities.stream()
                  .anyMatch(a -> a.getSubjectX500Principal().equals(last.getIssuerX500Principal()))
              ? " but another one of the same name"
              : "");
    }
    if (!isForBoth(chain[0])) {
      return name(chain[0])
          + " may not be used by both ends of a connection; request it for serverAuth and"
          + " clientAuth";
    }
    Throwable cause = refused;
    while (cause.getCause() != null && cause.getCause() != cause) {
      cause = cause.getCause();
    }
    return name(chain[0]) + " is not valid: " + cause.getMessage();
  }

  /** Why a certificate does not speak for a host. */
  static String ofHost(X509Certificate certificate, String host) {
    return name(certificate)
        + " is not for host "
        + host
        + " but for "
        + CertificateNames.of(certificate)
        + "; it needs the host as a subject alternative name";
  }

  private static String name(X509Certificate certificate) {
    String subject = certificate.getSubjectX500Principal().getName();
    return "certificate \""
        + (subject.isEmpty() ? CertificateNames.of(certificate) : subject)
        + '"';
  }

  /** Whether a certificate has signed another certificate. */
  static boolean isIssuer(X509Certificate authority, X509Certificate certificate) {
    if (!authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static boolean isForBoth(X509Certificate certificate) {
    try {
      List<String> uses = certificate.getExtendedKeyUsage();
      return uses == null || uses.contains(ANY) || uses.containsAll(List.of(SERVER, CLIENT));
    } catch (CertificateParsingException e) {
      return false;
    }
  }
}
