// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: the keys of locks, and the requests with which a lease keeps them.
 *
 * <p>The keys, whose components are written as {@link io.kvorum.api.Codec#ofRecord} writes them:
 *
 * <pre>
 *   kvorum.lock/seat/  lock number     -> owner holder queueFrom        number 0 except in semaphores
 *   kvorum.lock/seat/  lock 100 id     -> origin, in plain UTF-8        only from transactions
 *   kvorum.lock/queue/ lock since id   -> holder timeToLiveMillis
 * </pre>
 *
 * <p>The id of a claim is a UUID: of version 8 for a candidate of an election, else of version 4.
 *
 * <p><b>The host and process of a claim</b> are in its {@link io.kvorum.api.internal.LeaseOrigin}.
 * The state machine stores that text once, as the owner of the lease. A claim that transactions
 * keep has no such record, and writes a key of its own. The seat has no room for it: clients of
 * 0.11 accept no further component, and return the holder as the name of a leader.
 *
 * <p>The Spring Boot starter keeps the locks of ShedLock below {@code kvorum.lock/shedlock/}.
 *
 * <p><b>A lease sends one batch at a time.</b> Each batch renews the lease, and carries the steps
 * that have gathered. That bounds the lease's load without a place among the writes in flight.
 * Batches are numbered and steps can be repeated, so they need no outcome record.
 *
 * <p><b>A move turns attached keys into plain keys</b> with the lease's time to live. They travel
 * like all other keys, and the lease attaches them in their new group. In the same way a lease
 * attaches the keys that it has written in transactions.
 */
@NullMarked
package io.kvorum.api.internal.lock;

import org.jspecify.annotations.NullMarked;
