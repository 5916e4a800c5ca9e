// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings that matter only while a node starts.
 *
 * @param bind the replica with the address that it listens on; null: the announced address
 * @param timeout how long a node with seeds and replicas waits for its cluster
 * @param hostId the first label of the host name, for a node with seeds that was given no id, see
 *     {@code DefaultId}; otherwise null
 */
public record Startup(
    @Nullable PeerAddress bind, Duration timeout, @Nullable String hostId, Founding founding) {}
