// SPDX-License-Identifier: Apache-2.0
/**
 * Locks, semaphores, elections and a registry of live processes. {@link io.kvorum.api.lock.Lease}
 * is the entry point.
 *
 * <p>The promises follow. The store keeps the first two regardless of clocks, pauses and networks.
 *
 * <ol>
 *   <li>L1. No write under a lock commits after another holder has got that lock.
 *   <li>L2. Tokens rise from each holder to the next. Permits that one commit grants share a token.
 *   <li>L3. {@link io.kvorum.api.lock.HeldLock#isHeld} turns false before another holder gets the
 *       lock, as long as the clocks of the group differ by less than a quarter of the time to live,
 *       and no operator forces its release. For a lock that transactions keep, see below, the
 *       condition covers the clocks and logs of all groups of the store.
 *   <li>L4. A call that gives up leaves nothing behind that blocks other claims for longer than the
 *       time to live.
 *   <li>L5. The claim that has waited longest gets the lock. A claim loses its place when its lease
 *       expires, and may lose it while the keys of locks move or the group is upgraded. Claims that
 *       use transactions, see below, get a lock only when no claim in the state machine waits for
 *       it.
 * </ol>
 *
 * <p>The state machine writes the keys under {@code kvorum.lock/} and the announced keys, and
 * deletes them with their lease. Where the state machine cannot do so, the lease writes the same
 * keys in transactions, each with a time to live, and hands them to the state machine as soon as it
 * can. This happens while the keys of locks lie in several groups, for the entries of a guarded
 * map, and for a lease on a guarded store.
 */
@NullMarked
package io.kvorum.api.lock;

import org.jspecify.annotations.NullMarked;
