// SPDX-License-Identifier: Apache-2.0
/**
 * Optimistic transactions: {@code OpenTransaction} is the view of a body, and records its reads and
 * writes. The state machine decides, when it applies the entry, whether the reads are still valid
 * ({@code io.kvorum.fsm.interpret}); {@code Tail} only predicts some of its refusals.
 *
 * <p>Why that is serializable. All reads come from one snapshot at the read timestamp. If no key
 * and no range that was read has a version above that timestamp when the entry is applied, and no
 * value that was read has expired by then, the transaction would have read the same at its commit
 * timestamp, so it is as if it had run there, all at once, and that was between its begin and its
 * end: it is strict as well, however old the snapshot was.
 *
 * <p>Under contention, a body may read pending writes instead of its snapshot. Its request names
 * them, and the state machine compares these keys by value ({@code OpenTransaction.assumePending}).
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
 *
 * <h2>Reads of a run</h2>
 *
 * <ul>
 *   <li>A run that only reads is not repeated if the commit records show no write to its read set
 *       up to the confirmed timestamp, and none of its values has expired by then. The check reads
 *       at most 16 pages of 128 KiB, one at a time. If the records are more, or one commit is
 *       longer than a page, the run is repeated. A client takes the records only from a member that
 *       has reached the confirmed timestamp.
 *   <li>A run keeps the entries that it has fetched, with their expiries, up to 4 MiB ({@code
 *       SnapshotCache}). One entry above half that size is kept in addition. The rest of a larger
 *       scan or {@code getAll} goes to the body uncopied. A client's tables prefetch the keys that
 *       a write will check, a MiB at a time, so none is evicted before its use. Such a key joins
 *       the read set only when the write reads it.
 *   <li>A retry usually reads the same keys again. So its first request for keys of a remote group
 *       also fetches those that the previous run has read there, unless that run fetched more than
 *       256 KiB. Guesses that do not fit into the answer are dropped.
 *   <li>The caller splits a scan that exceeds the limit of keys in a range into several ranges. If
 *       there are too many ranges, it closes the gaps that hold the fewest keys.
 *   <li>A read through the store in a body joins the read set, but stays linearizable. It lies
 *       between snapshot and commit, so a successful check proves that it saw the snapshot ({@code
 *       StoreReads}).
 * </ul>
 *
 * <p>A follower begins a transaction once it has applied the last commit of its own callers, who
 * are likely to read that commit, unless the tail shows it. So a follower that runs transactions
 * names itself in the messages that carry its writes, and the leader tells it the next commit index
 * at once. That shortens the wait before a body, so it can raise the rate only where cores are
 * idle.
 */
@NullMarked
package io.kvorum.raft.internal.client.txn;

import org.jspecify.annotations.NullMarked;
