// SPDX-License-Identifier: Apache-2.0
/**
 * The transport of {@link io.kvorum.raft.internal.net.protocol the protocol}.
 *
 * <p>A gRPC service, {@code io.kvorum.Peer}, beside Ratis's in the server that Raft listens with;
 * there is no second port. It has three streams, on each of which requests and answers pass each
 * other freely:
 *
 * <ul>
 *   <li>{@code Quick}: term probes, read indexes and clocks. No message of this stream waits for a
 *       lock, a disk, or an earlier large message, so the network's own threads answer, and take
 *       the answer. Every linearizable read pays for this way, and thread switches would be most of
 *       the cost.
 *   <li>{@code Bulk}: blobs. The network gives way to the other streams after each frame, and the
 *       answering side takes two blobs at a time.
 *   <li>{@code Work}: everything else, on threads that may wait. The batches of leases use a second
 *       call of this stream, so that they wait behind no writes. Writes use a third, whose answers
 *       the network's own thread takes. Reads without a cursor, and turns, use a fourth, which a
 *       header marks as brief. The network's own threads handle these at both ends; a read goes to
 *       another thread only for what is not in memory.
 * </ul>
 *
 * <p>Each stream is a {@link io.kvorum.raft.internal.net.rpc.Connection} of the answering side. A
 * stream takes no further requests while its answers pile up. The port pings a silent peer, and
 * ends its streams after a minute without an answer.
 *
 * <pre>
 * message    = number(8) request | number(8) answer    the answer to the request with its number
 * </pre>
 */
@NullMarked
package io.kvorum.raft.internal.net.rpc;

import org.jspecify.annotations.NullMarked;
