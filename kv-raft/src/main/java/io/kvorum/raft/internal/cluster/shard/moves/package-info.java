// SPDX-License-Identifier: Apache-2.0
/** Moves keys between groups, balances the groups, and retires a group. */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.moves;

import org.jspecify.annotations.NullMarked;
