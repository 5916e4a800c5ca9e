// SPDX-License-Identifier: Apache-2.0
/** Commits a transaction in its groups, and finishes the transactions whose node is gone. */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.commits;

import org.jspecify.annotations.NullMarked;
