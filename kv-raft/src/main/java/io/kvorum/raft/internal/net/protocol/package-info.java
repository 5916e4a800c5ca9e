// SPDX-License-Identifier: Apache-2.0
/**
 * The protocol between nodes, and between a client and a node: everything but Raft's own messages.
 * {@code node.proto} defines the bytes, {@link io.kvorum.raft.internal.net.protocol.PeerRequest}
 * and {@link io.kvorum.raft.internal.net.protocol.PeerAnswer} the meaning, and {@link
 * io.kvorum.raft.internal.net.protocol.Status} carries the exceptions.
 *
 * <pre>
 * message = 2 RequestProto | 2 AnswerProto        the first byte is the version
 * </pre>
 *
 * <p>Releases 0.1 and 0.2 speak version 1, see {@code io.kvorum.raft.internal.net.legacy}. They
 * refuse a message of version 2 in version 1, and do nothing. The sender then repeats the message
 * in version 1, and stays with that version until the connection ends. A node answers in the
 * version of the request.
 *
 * <p>Commands and replies are those of {@link io.kvorum.fsm.wire}. They and the content of blobs
 * travel as opaque bytes.
 */
@NullMarked
package io.kvorum.raft.internal.net.protocol;

import org.jspecify.annotations.NullMarked;
