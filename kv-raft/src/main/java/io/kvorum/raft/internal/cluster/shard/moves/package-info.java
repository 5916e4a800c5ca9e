// SPDX-License-Identifier: Apache-2.0
/**
 * Moves keys between groups, balances the groups, and retires a group.
 *
 * <p>The leader of the catalog records each attempt of a move, and the leader of the source carries
 * the attempt out. That leader reads the keys from a snapshot, and not from a checkpoint: a
 * checkpoint would hold the whole group, where a piece has 16 MiB. The source keeps its watermark
 * below the snapshot until the attempt ends. The leader then follows the commits. Of the large
 * values that a key gets during one round of following, it sends only the last.
 *
 * <p>Each group's leader measures its ranges for {@code balance}, and deletes the keys that have
 * left.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.moves;

import org.jspecify.annotations.NullMarked;
