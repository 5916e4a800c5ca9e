// SPDX-License-Identifier: Apache-2.0
/**
 * The embedded node and the client. Start each {@link io.kvorum.raft.KvNode} with the same {@link
 * io.kvorum.raft.KvNode.Builder#seeds seeds} and {@link io.kvorum.raft.KvNode.Builder#replicas
 * replicas(3)}, and use {@link io.kvorum.raft.KvNode#kv() node.kv()}. A process without a replica
 * gives the same seeds to a {@link io.kvorum.raft.KvorumClient}, and uses {@link
 * io.kvorum.raft.KvorumClient#kv() client.kv()}.
 */
@NullMarked
package io.kvorum.raft;

import org.jspecify.annotations.NullMarked;
