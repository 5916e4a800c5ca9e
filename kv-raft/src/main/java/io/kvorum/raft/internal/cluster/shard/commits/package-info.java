// SPDX-License-Identifier: Apache-2.0
/**
 * Commits a transaction in its groups, and finishes the transactions whose node is gone.
 *
 * <p>Two groups cost three requests. A fourth request lets the coordinator forget the transaction,
 * and up to eleven transactions share that request. The coordinator prepares like the others after
 * it was idle, if a value that was read expires within seconds, and for a call that reserves its
 * keys.
 *
 * <p>Locks expire after 10 minutes of log time at most. A finished transaction is remembered for 20
 * minutes, and none older than 10 minutes can be prepared, so a late prepare cannot revive it.
 *
 * <p>In a turn, the next caller runs on top of a transaction as soon as that transaction is
 * decided. The caller's prepare then follows the commit that frees the locks, and a hot pair of
 * keys takes two rounds of the log for each commit instead of three.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.commits;

import org.jspecify.annotations.NullMarked;
