// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.apache.ratis.thirdparty.io.netty.util.NetUtil;

/**
 * The hosts for which a certificate speaks: its alternative names of the kinds DNS and IP. The
 * common name does not count, as in browsers.
 *
 * @param hosts as the certificate writes them; {@code *.} stands for one label
 */
public record CertificateNames(List<String> hosts) {

  private static final int DNS = 2;
  private static final int IP = 7;

  /** The names of a certificate; none when its names cannot be read. */
  public static CertificateNames of(X509Certificate certificate) {
    List<String> hosts = new ArrayList<>();
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (name.get(0).equals(DNS) || name.get(0).equals(IP)) {
          hosts.add((String) name.get(1));
        }
      }
    } catch (CertificateParsingException e) {
      hosts.clear(); // speaks for no host
    }
    return new CertificateNames(List.copyOf(hosts));
  }

  /** Whether the certificate speaks for this host, a name or an address. */
  public boolean include(String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    String wanted = canonical(host);
    return hosts.stream()
        .anyMatch(name ->
            address == null
                ? matches(canonical(name), wanted)
                : Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(name)));
  }

  private static String canonical(String name) {
    return (name.endsWith(".") ? name.substring(0, name.length() - 1) : name)
        .toLowerCase(Locale.ROOT);
  }

  private static boolean matches(String name, String host) {
    if (!name.startsWith("*.")) {
      return name.equals(host);
    }
    int dot = host.indexOf('.');
    return dot > 0 && name.substring(1).equals(host.substring(dot));
  }

  @Override
  public String toString() {
    return hosts.isEmpty() ? "no host" : String.join(", ", hosts);
  }
}
