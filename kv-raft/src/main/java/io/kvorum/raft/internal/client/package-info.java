// SPDX-License-Identifier: Apache-2.0
/**
 * The one client. {@link io.kvorum.raft.internal.client.KvClient} checks, times, routes and retries
 * each call. Its {@link io.kvorum.raft.internal.client.Router} goes by one range until the store is
 * sharded, and by the catalog from then on. A {@link
 * io.kvorum.raft.internal.client.group.GroupClient} reaches a group through a replica of this node,
 * or over the network.
 *
 * <p>{@code GuardedKv} only wraps a {@code KvClient}, to add a lock's guard.
 *
 * <p>An asynchronous get is read by the thread that ends its read round if memory can answer it, so
 * it changes threads only for the caller's callbacks. Other asynchronous reads have threads of
 * their own.
 *
 * <h2>Updates</h2>
 *
 * <p>{@code Update.applyTo} is the only code that computes an update. Transactions use that method
 * too, for conditions.
 *
 * <ul>
 *   <li>An update is no case of {@code Mutation}. Stores take mutations, and code that knows two
 *       cases would treat a third as a delete.
 *   <li>The outcome record remembers a value that failed a condition only up to 256 bytes. The
 *       caller's node reads a longer value at the timestamp of the refusal.
 *   <li>A prepare computes the results and locks their keys, so the commit cannot be refused.
 *   <li>The reply of a transaction holds no numbers, and another reply would need a feature level.
 *       So a guarded write, or one over several groups, reads each key just below the request that
 *       applied its updates, and computes the numbers again.
 *   <li>The log takes only numeric updates from a transaction. After a lost run, {@code
 *       expireAfter} of a number therefore travels as three such updates, which keep the value and
 *       overflow on an absent key.
 * </ul>
 */
@NullMarked
package io.kvorum.raft.internal.client;

import org.jspecify.annotations.NullMarked;
