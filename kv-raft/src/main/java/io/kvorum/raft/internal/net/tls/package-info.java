// SPDX-License-Identifier: Apache-2.0
/**
 * The certificates that a process presents to other replicas, and the authorities that it trusts.
 * Internal: users see {@link io.kvorum.raft.TlsOptions}.
 *
 * <p>Three PEM files are read as people save them ({@code Pem}, {@code PrivateKeys}), checked as a
 * whole ({@code Credentials}), and read again when they change ({@code PemFiles}). {@link
 * io.kvorum.raft.internal.net.tls.Tls} makes the contexts that connections are made with; the
 * contexts stay, and ask for the newest certificates at each handshake. The algorithms are those of
 * the platform.
 *
 * <p>The {@code AccessRule} gives each {@code PeerIdentity} its rights beside those of a member.
 * Without TLS, the {@code OwnUserFilter} keeps the other users of the host out.
 */
@NullMarked
package io.kvorum.raft.internal.net.tls;

import org.jspecify.annotations.NullMarked;
