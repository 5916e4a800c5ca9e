// SPDX-License-Identifier: Apache-2.0
/**
 * The catalog of routes, and the groups that it names.
 *
 * <p>The first group can join the routes, and then {@code node.kv()} is the sharded store. The
 * first group learns that in its own log before any key leaves. So a call needs no question first:
 * a read of the group alone counts if the group has no routes afterwards, and a write counts if the
 * log accepts it. The router makes any other call again, by the catalog. An asynchronous write is
 * then decoded from its request, so it needs no copy of its own. A client hears of the routes with
 * each result. Calls do not go through the catalog from the start, because a service that is never
 * sharded would pay for it.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.routes;

import org.jspecify.annotations.NullMarked;
