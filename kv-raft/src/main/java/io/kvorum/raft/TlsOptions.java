// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.internal.net.tls.AccessRule;
import io.kvorum.raft.internal.net.tls.Right;
import io.kvorum.raft.internal.net.tls.Tls;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;

/**
 * Mutual TLS between replicas: the certificate of this process, and the authorities that it trusts.
 * Pass it to {@link KvNode.Builder#tls}.
 *
 * <pre>{@code
 * TlsOptions tls = TlsOptions.pem(certificate, key, authorities).allowJoin("*.kv.example.com");
 * KvNode.Builder replica = KvNode.builder().tls(tls); // and its group, as without TLS
 * }</pre>
 *
 * <p>A certificate must have the host of its replica, as the group names it, as a subject
 * alternative name. A certificate for a member's host can act as that member, and has all rights
 * until the member is removed.
 *
 * <p>The {@code allow} methods form the access rule for all other certificates. Each adds hosts: a
 * name, an IP address, {@code *.domain} for the names one label below a domain, or {@code *} for
 * every certificate. Give all replicas the same rule. A node without a rule refuses to start; a
 * client needs none.
 *
 * <p>One instance serves all nodes of a process. Thread-safe.
 *
 * <h2>Details of the access rule</h2>
 *
 * <ul>
 *   <li>Each node enforces its own rule, for all its groups.
 *   <li>A new host needs {@link #allowJoin}, even if an administrator adds it. Keep the current
 *       members listed too: a node that has missed a change of members, or has lost its directory,
 *       accepts an unknown leader only from those hosts.
 *   <li>A removed member loses its rights on each node when the removal reaches that node's log.
 *       Without a leader, a node also trusts the other members' lists, which may be outdated.
 *   <li>A certificate that also names another member's host keeps that member's rights.
 *   <li>Any trusted certificate may list the members and their state. A caller without a
 *       certificate gets no response.
 * </ul>
 */
public final class TlsOptions {

  private final Tls tls;
  private final boolean isOptional;
  private final AccessRule rule;

  private TlsOptions(Tls tls, boolean isOptional, AccessRule rule) {
    this.tls = tls;
    this.isOptional = isOptional;
    this.rule = rule;
  }

  /**
   * Reads three PEM files, and reads them again when they change. New connections then use the new
   * certificates, and existing connections stay open. If the new files cannot be used, the former
   * certificates stay in force, and the log says why.
   *
   * <p>Rejected files are tried again every few seconds, so a postdated certificate takes effect
   * when it becomes valid. Keys may be RSA, RSA-PSS, EC or Ed25519. The common name of a
   * certificate is ignored. {@link TlsProperties#read} makes these options from your own
   * properties.
   *
   * @param certificate of this process, followed by any intermediate certificates
   * @param key of the certificate, without a password
   * @param authorities certificates of all authorities that are trusted, one or more
   * @throws InvalidArgumentException if other replicas with the same authorities would refuse the
   *     certificate, or a file cannot be read; the message names the cause
   */
  public static TlsOptions pem(Path certificate, Path key, Path authorities) {
    Preconditions.notNull(certificate, "certificate");
    Preconditions.notNull(key, "key");
    Preconditions.notNull(authorities, "authorities");
    return new TlsOptions(Tls.ofFiles(certificate, key, authorities), false, AccessRule.UNSET);
  }

  /**
   * Uses the key and trust managers of the application, as {@link javax.net.ssl.SSLContext#init}
   * does: the first X.509 manager in each array is used. They are consulted at each handshake, so
   * their answers may change.
   *
   * @throws InvalidArgumentException if an array has none for X.509
   */
  public static TlsOptions managers(KeyManager[] keys, TrustManager[] authorities) {
    Preconditions.notNull(keys, "keys");
    Preconditions.notNull(authorities, "authorities");
    return new TlsOptions(
        Tls.of(
            first(keys, X509ExtendedKeyManager.class), first(authorities, X509TrustManager.class)),
        false,
        AccessRule.UNSET);
  }

  private static <T> T first(Object[] managers, Class<T> kind) {
    for (Object manager : managers) {
      if (kind.isInstance(manager)) {
        return kind.cast(manager);
      }
    }
    throw new InvalidArgumentException(
        "cannot use the given key managers or trust managers for TLS: none of the managers is an "
            + kind.getSimpleName());
  }

  /**
   * Returns the number of whole days for which the current certificate is still valid; negative
   * once it has expired. A warning is logged when a fifth of its lifetime is left, 14 days at most.
   */
  public long daysUntilExpiry() {
    return Duration.between(Scheduler.SYSTEM.now(), tls.expires()).toDays();
  }

  /**
   * Returns these options for a running group that changes from plain text to TLS. A replica with
   * them uses TLS with the replicas that can, and plain text with the others. Restart all replicas
   * one by one with them, then one by one without {@code optional()}. Until then the group is no
   * more secure than without TLS.
   */
  public TlsOptions optional() {
    return new TlsOptions(tls, true, rule);
  }

  /**
   * Returns these options with hosts at which a replica may join, or to which a member may move.
   * Such a replica has all rights. A call without hosts sets a rule that allows no additional
   * hosts.
   *
   * @throws InvalidArgumentException if a host is malformed; see the class comment
   */
  public TlsOptions allowJoin(String... hosts) {
    return allow(Right.JOIN, hosts);
  }

  /**
   * Returns these options with hosts whose certificates may read all data and take backups.
   *
   * @throws InvalidArgumentException if a host is malformed; see the class comment
   */
  public TlsOptions allowRead(String... hosts) {
    return allow(Right.READ, hosts);
  }

  /**
   * Returns these options with hosts whose certificates may read and write all data.
   *
   * @throws InvalidArgumentException if a host is malformed; see the class comment
   */
  public TlsOptions allowWrite(String... hosts) {
    return allow(Right.WRITE, hosts);
  }

  /**
   * Returns these options with hosts whose certificates may read, write, and change members,
   * leaders and routes.
   *
   * @throws InvalidArgumentException if a host is malformed; see the class comment
   */
  public TlsOptions allowAdmin(String... hosts) {
    return allow(Right.ADMIN, hosts);
  }

  TlsOptions allow(Right right, String... hosts) {
    return new TlsOptions(tls, isOptional, rule.allowing(right, hosts));
  }

  /**
   * Returns how connections are made; for Kvorum's own modules.
   *
   * @hidden
   */
  public Transport transport() {
    return new Transport(tls, isOptional, rule, false, null);
  }
}
