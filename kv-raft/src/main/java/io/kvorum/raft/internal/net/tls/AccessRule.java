// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.io.netty.util.NetUtil;

/** Gives rights to certificates, by the hosts that they are for. Immutable. */
public final class AccessRule {

  /** The rule of a client. A node with TLS must set one. */
  public static final AccessRule UNSET = new AccessRule(Map.of());

  private static final String ALL = "*";
  private static final Pattern NAME = Pattern.compile("(\\*\\.)?[\\w-]++(\\.[\\w-]++)*+\\.?");

  private final Map<Right, List<String>> hosts;

  private AccessRule(Map<Right, List<String>> hosts) {
    this.hosts = hosts;
  }

  /**
   * This rule with further hosts that have a right.
   *
   * @throws InvalidArgumentException if a host is no name, address or wildcard
   */
  public AccessRule allowing(Right right, String... more) {
    Preconditions.notNull(more, "hosts");
    List<String> all = new ArrayList<>(hosts.getOrDefault(right, List.of()));
    for (String host : more) {
      Preconditions.notNull(host, "host");
      if (!host.equals(ALL) && !NAME.matcher(host).matches() && !NetUtil.isValidIpV6Address(host)) {
        throw new InvalidArgumentException(
            "\""
                + host
                + "\" is not a valid host: use a name or an IP address without a port,"
                + " *.domain, or *");
      }
      all.add(host);
    }
    Map<Right, List<String>> next = new HashMap<>(hosts);
    next.put(right, all);
    return new AccessRule(next);
  }

  /** Whether a right was given, if only to no host. */
  public boolean isSet() {
    return !hosts.isEmpty();
  }

  /** The rights that a certificate is named for. */
  Set<Right> rightsOf(CertificateNames certificate) {
    return hosts.entrySet().stream()
        .filter(entry -> entry.getValue().stream().anyMatch(host -> fits(host, certificate)))
        .map(Map.Entry::getKey)
        .collect(Collectors.toUnmodifiableSet());
  }

  /* Either side may have the wildcard. */
  private static boolean fits(String host, CertificateNames certificate) {
    return host.equals(ALL)
        || certificate.include(host)
        || certificate.hosts().stream().anyMatch(new CertificateNames(List.of(host))::include);
  }
}
