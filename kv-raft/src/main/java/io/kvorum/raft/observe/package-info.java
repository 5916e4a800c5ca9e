// SPDX-License-Identifier: Apache-2.0
/**
 * Statistics, timings, events and health of a replica, for its operators. {@link
 * io.kvorum.raft.observe.NodeStatistics} holds the numbers, a {@link
 * io.kvorum.raft.observe.TimeObserver} gets the time of each call, a {@link
 * io.kvorum.raft.observe.NodeListener} is notified of events, and a {@link
 * io.kvorum.raft.observe.HealthAnswer} reports whether the replica is live or ready.
 *
 * <p>Everything here is known without asking another replica. Nothing depends on a metrics library:
 * the module kv-metrics hands these numbers to Micrometer.
 */
@NullMarked
package io.kvorum.raft.observe;

import org.jspecify.annotations.NullMarked;
