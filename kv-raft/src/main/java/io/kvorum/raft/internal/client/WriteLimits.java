// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import java.time.Duration;

/**
 * The bounds of a client's writes to one group.
 *
 * @param requests in flight
 * @param bytes in flight
 */
public record WriteLimits(
    int requests,
    long bytes,
    int commandBytes,
    int valueBytes,
    Duration sessionTimeToLive,
    Duration uploadTimeToLive) {}
