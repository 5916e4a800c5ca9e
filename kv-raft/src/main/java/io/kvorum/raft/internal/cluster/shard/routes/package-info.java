// SPDX-License-Identifier: Apache-2.0
/** The catalog of routes, and the groups that it names. */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.routes;

import org.jspecify.annotations.NullMarked;
