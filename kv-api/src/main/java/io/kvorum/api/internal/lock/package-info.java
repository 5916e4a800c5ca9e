// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: the keys of locks, and the requests with which a lease keeps them.
 *
 * <p>The keys, whose components are written as {@link io.kvorum.api.Codec#ofRecord} writes them:
 *
 * <pre>
 *   kvorum.lock/seat/  lock number     -> owner holder queueFrom        number 0 except in semaphores
 *   kvorum.lock/queue/ lock since id   -> holder timeToLiveMillis
 * </pre>
 *
 * <p>The id of a claim is a UUID: of version 8 for a candidate of an election, else of version 4.
 *
 * <p>The Spring Boot starter keeps the locks of ShedLock below {@code kvorum.lock/shedlock/}.
 */
@NullMarked
package io.kvorum.api.internal.lock;

import org.jspecify.annotations.NullMarked;
