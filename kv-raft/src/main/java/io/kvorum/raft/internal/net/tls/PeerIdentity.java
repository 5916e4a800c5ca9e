// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import java.net.InetSocketAddress;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.jspecify.annotations.Nullable;

/**
 * The other end of a connection that came in, as far as it has proven who it is.
 *
 * @param hosts the hosts for which its certificate speaks; null when the connection is in plain
 *     text, and nothing is proven
 * @param rights that it has without being a member
 * @param address its end of the connection, {@code ip:port}; empty if that is not known
 */
public record PeerIdentity(@Nullable CertificateNames hosts, Set<Right> rights, String address) {

  /** An identity whose every claim is believed. */
  public static final PeerIdentity TRUSTED = new PeerIdentity(null, Set.of(Right.values()));

  /** The rule of the port that a connection came to. */
  static final Attributes.Key<AccessRule> RULE = Attributes.Key.create("kvorum-access-rule");

  /** Without an address. */
  public PeerIdentity(@Nullable CertificateNames hosts, Set<Right> rights) {
    this(hosts, rights, "");
  }

  /** The identity at the other end of the connection that a call came by. */
  public static PeerIdentity of(Attributes connection) {
    SSLSession session = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    String address =
        connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress remote
            ? remote.getHostString() + ":" + remote.getPort()
            : "";
    if (session == null) {
      return new PeerIdentity(null, TRUSTED.rights, address);
    }
    try {
      Certificate shown = session.getPeerCertificates()[0];
      CertificateNames hosts = CertificateNames.of((X509Certificate) shown);
      return new PeerIdentity(
          hosts, Objects.requireNonNull(connection.get(RULE)).rightsOf(hosts), address);
    } catch (SSLPeerUnverifiedException e) {
      throw new IllegalStateException(
          "internal error: the TLS handshake completed without the required peer certificate", e);
    }
  }

  /** Whether the peer has a right, or another right that includes it. */
  public boolean may(Right wanted) {
    return rights.stream().anyMatch(right -> right.includes(wanted));
  }

  /** Whether the peer has shown a certificate. */
  public boolean isProven() {
    return hosts != null;
  }

  /** Whether the peer may be the process at this address, {@code host:port}. */
  public boolean isAt(String address) {
    return hosts == null
        || hosts.include(address.substring(0, Math.max(0, address.lastIndexOf(':'))));
  }

  /** Whether the peer may become the member at this address. */
  public boolean mayJoinAt(String address) {
    return may(Right.JOIN) && isAt(address);
  }

  @Override
  public String toString() {
    return hosts == null ? "anybody" : "a certificate for " + hosts;
  }
}
