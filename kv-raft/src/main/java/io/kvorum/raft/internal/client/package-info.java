// SPDX-License-Identifier: Apache-2.0
/**
 * The one client. {@link io.kvorum.raft.internal.client.KvClient} checks, times, routes and retries
 * each call. Its {@link io.kvorum.raft.internal.client.Router} goes by one range until the store is
 * sharded, and by the catalog from then on. A {@link
 * io.kvorum.raft.internal.client.group.GroupClient} reaches a group through a replica of this node,
 * or over the network.
 */
@NullMarked
package io.kvorum.raft.internal.client;

import org.jspecify.annotations.NullMarked;
