// SPDX-License-Identifier: Apache-2.0

/**
 * Threads and time: the scheduler and its clock, deadlines, backoff, and the threads that run code
 * of users. No other package of this module makes a thread, sleeps, sets a timer, reads the time or
 * draws a random number. Every other package of this module may use this package, which uses none
 * of them.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.runtime;

import org.jspecify.annotations.NullMarked;
