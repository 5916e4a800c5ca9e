// SPDX-License-Identifier: Apache-2.0
/**
 * The interfaces, records and exceptions that users of Kvorum compile against.
 *
 * <p>Begin with these:
 *
 * <ul>
 *   <li>{@link io.kvorum.api.ReplicatedKv} is the replicated store, which {@code KvNode.kv()} of
 *       kv-raft returns.
 *   <li>{@link io.kvorum.api.KvMap} is a sorted map in that store. A {@link io.kvorum.api.Codec}
 *       turns its keys and values into bytes.
 *   <li>{@link io.kvorum.api.Transaction} makes reads and writes one atomic step.
 *   <li>{@link io.kvorum.api.lock.Lease} takes locks and elects leaders.
 *   <li>{@link io.kvorum.api.KvException} shows how to handle each kind of error.
 * </ul>
 *
 * <p>{@code Table}, {@code WorkQueue} and {@code Job} are in kv-records. You need {@link
 * io.kvorum.api.MvccStore}, a store on one disk, only for data that is not replicated.
 *
 * <p>{@link io.kvorum.api.CheckpointableStore}, {@link io.kvorum.api.RaftBatch}, {@link
 * io.kvorum.api.RecordCursor} and {@link io.kvorum.api.LargeReference} are for the state machine.
 * Users never need them.
 *
 * <p>Terms used throughout the API:
 *
 * <ul>
 *   <li><b>node</b>: one running {@code KvNode}, with its directory and port. A <i>cluster</i> is
 *       all nodes with one cluster name.
 *   <li><b>group</b>: one Raft group with its log. A <i>member</i> is a node that belongs to the
 *       group, as voter or learner. A <i>replica</i> is a node's copy of one group.
 *   <li><b>snapshot</b>: a read view. A <i>checkpoint</i> is a copy in files on disk.
 *   <li><b>timestamp</b>: a {@code long}, {@code 0 <= ts <= Long.MAX_VALUE}, that orders versions.
 *       A <i>commit timestamp</i> belongs to a version, a <i>read timestamp</i> to a read. The
 *       upper 48 bits are milliseconds, the lower 16 count within one millisecond.
 *   <li><b>log position</b>: (term, index) of a Raft log entry, {@link io.kvorum.api.LogPosition};
 *       never mixed with timestamps.
 *   <li><b>tombstone</b>: a version that says "deleted".
 *   <li><b>watermark</b>: {@link io.kvorum.api.MvccStore#minRetainedTs()}, the oldest timestamp
 *       that can still be read.
 * </ul>
 *
 * <p>Errors are of two kinds. A <i>refusal</i> (a conflict, a bad argument, a read below the
 * watermark) is an exception of its own type; nothing has changed, and the next call works. A
 * <i>failure</i> (I/O, corruption) is a {@link io.kvorum.api.StoreFailedException}: the store keeps
 * the first failure and refuses every later call. {@link io.kvorum.api.OutcomeUnknownException} is
 * neither: the write may be committed or not. {@link io.kvorum.api.ReplicatedKv#outcomeOf} gives
 * the final answer.
 *
 * <p>Arrays: every method copies the arrays it keeps before it returns, and returns arrays the
 * caller owns. {@link io.kvorum.api.KeyRange} and the factories of {@link io.kvorum.api.Mutation}
 * copy as well. The constructors of the other records do not, so do not change an array after you
 * have passed it to a constructor.
 */
@NullMarked
package io.kvorum.api;

import org.jspecify.annotations.NullMarked;
