// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.List;

/**
 * The settings of a client.
 *
 * @param seeds addresses of nodes, {@code host:port}
 * @param cluster its name
 * @param timeout of each call
 * @param valueBytes the longest value that is written in one piece
 * @param requests writes in flight to each group
 * @param bytes of those writes
 * @param scheduler the client opens its own scheduler from this one
 */
public record ClientSettings(
    List<String> seeds,
    String cluster,
    Network network,
    Duration timeout,
    int valueBytes,
    int requests,
    long bytes,
    Scheduler scheduler) {}
