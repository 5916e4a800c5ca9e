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
 * <p>A node refuses a message of another version as invalid, in version 2.
 *
 * <p>Commands and replies are those of {@link io.kvorum.fsm.wire}. They and the content of blobs
 * travel as opaque bytes.
 */
@NullMarked
package io.kvorum.raft.internal.net.protocol;

import org.jspecify.annotations.NullMarked;
