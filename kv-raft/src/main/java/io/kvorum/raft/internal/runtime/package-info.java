// SPDX-License-Identifier: Apache-2.0

/**
 * Threads and time: the scheduler and its clock, deadlines, backoff, and the threads that run code
 * of users. No other package of this module makes a thread, sleeps, sets a timer, reads the time or
 * draws a random number. Every other package of this module may use this package, which uses none
 * of them.
 *
 * <p>Only the entry points and the packages {@code tools}, {@code ratis}, {@code net.rpc} and
 * {@code net.tls} name the scheduler of the host. All other code is passed a {@code Scheduler}.
 *
 * <ul>
 *   <li>A task that fails is logged; after an error of the JVM, the {@code Watchdog} tests or stops
 *       the node.
 *   <li>An idle group keeps no thread for its background work: polls run on the timer, at ticks
 *       that all groups share, and work that may block runs in a {@code Worker}. The workers of a
 *       node share one thread, and get more while one of them holds the others up.
 *   <li>No thread of a node waits for a caller's virtual thread, which may lack a carrier. State
 *       that callers share with the node has a {@code ShortLock}, or a lock that is taken with
 *       {@code Blocking.lock}. A monitor is left to the state of one call. Work that takes a
 *       monitor of Ratis or gRPC leaves a virtual thread through {@code Scheduler.offCarrier}.
 *   <li>The modules below kv-raft work without a node, so they keep a closed list of threads and
 *       clocks, such as the thread that applies a backlog. {@code RuntimeRules} names each class.
 * </ul>
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.runtime;

import org.jspecify.annotations.NullMarked;
