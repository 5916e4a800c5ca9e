// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.store.Platform;
import java.time.Instant;
import java.util.Optional;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * How the connections of a replica are secured, in both directions.
 *
 * @param tls null when it has no certificate
 * @param takesPlainText whether replicas without TLS are talked to, too
 * @param rule the rights of certificates that belong to no member
 * @param trustsAllUsers whether plain text is taken from other users than this process's and root
 * @param wiretap of a test; null otherwise
 */
public record Transport(
    @Nullable Tls tls,
    boolean takesPlainText,
    AccessRule rule,
    boolean trustsAllUsers,
    @Nullable Wiretap wiretap) {

  /** Everything is in plain text, and no peer proves its identity. */
  public static final Transport PLAIN = new Transport(null, true, AccessRule.UNSET, false, null);

  /** This transport with a test's wiretap. */
  public Transport through(Wiretap tap) {
    return new Transport(tls, takesPlainText, rule, trustsAllUsers, tap);
  }

  /** This transport on a trusted network. */
  public Transport trustingAllUsers() {
    return new Transport(tls, takesPlainText, rule, true, wiretap);
  }

  /** When the certificate in force, or one of its intermediate certificates, expires. */
  public Optional<Instant> expires() {
    return Optional.ofNullable(tls).map(Tls::expires);
  }

  /** Takes no renewed certificate that lacks this host, until the result is run. */
  public Runnable serve(String host) {
    return tls == null ? () -> {} : tls.serve(host);
  }

  /** For the connections that go out. */
  public Dialling dialling() {
    Dialling dialling = tls == null ? Dialling.PLAIN : Dialling.with(tls, takesPlainText);
    return wiretap == null ? dialling : dialling.through(wiretap.outgoing());
  }

  /**
   * For the connections that come in to a server.
   *
   * @param longestMessage in bytes
   */
  public NettyServerBuilder secure(NettyServerBuilder server, int longestMessage) {
    PortNegotiator.install(server, tls, takesPlainText, longestMessage);
    if (takesPlainText && !trustsAllUsers && Platform.IS_LINUX) {
      OwnUserFilter filter = new OwnUserFilter();
      server.addTransportFilter(filter).intercept(filter);
    }
    return (wiretap == null ? server : server.intercept(wiretap.incoming()))
        .addTransportFilter(
            new ServerTransportFilter() {
              @Override
              public Attributes transportReady(Attributes connection) {
                return connection.toBuilder().set(PeerIdentity.RULE, rule).build();
              }
            });
  }
}
