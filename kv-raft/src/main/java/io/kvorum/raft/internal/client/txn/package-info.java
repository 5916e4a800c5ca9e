// SPDX-License-Identifier: Apache-2.0
/**
 * Optimistic transactions: {@code OpenTransaction} is the view of a body, and records its reads and
 * writes. The state machine decides, when it applies the entry, whether the reads are still valid
 * ({@code io.kvorum.fsm.interpret}); {@code EarlyConflicts} only predicts some of its refusals.
 *
 * <p>Why that is serializable. All reads come from one snapshot at the read timestamp. If no key
 * and no range that was read has a version above that timestamp when the entry is applied, and no
 * value that was read has expired by then, the transaction would have read the same at its commit
 * timestamp, so it is as if it had run there, all at once, and that was between its begin and its
 * end: it is strict as well, however old the snapshot was.
 *
 * <p>In a turn, a body may read pending writes instead of its snapshot. Its request names them, and
 * the state machine compares these keys by value ({@code CallTurns}).
 *
 * <p>An add, min or max of a key that the body has not read is no read. The log applies it to the
 * value at the commit, which is where the transaction counts as having run.
 *
 * <p>So the snapshot need not be confirmed by other replicas, nor wait for entries that are
 * committed and not applied yet: a snapshot that is not the newest only makes a conflict likely. A
 * leader begins at its applied state. So does the first run on a follower that keeps up. Any other
 * run asks for a linearizable read timestamp. Where nothing is committed, because the body wrote
 * nothing or threw, such a timestamp is asked for afterwards: if the reads are known to be
 * unchanged up to it, the run counts, and otherwise the body runs once more, at the new timestamp.
 */
@NullMarked
package io.kvorum.raft.internal.client.txn;

import org.jspecify.annotations.NullMarked;
