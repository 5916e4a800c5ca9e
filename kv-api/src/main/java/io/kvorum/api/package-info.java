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
 *
 * <h2>Interrupts</h2>
 *
 * <p>An interrupt ends only the call of its thread, and leaves the thread's flag set. The node, its
 * files and all other calls are not affected. A call that has nothing to wait for may return its
 * result instead.
 *
 * <ul>
 *   <li>A read, or a wait for a lock, a mirror or a table, throws {@code UnavailableException}. A
 *       call that throws holds no lock. If it had just been granted one, its lease releases that at
 *       once, in the background.
 *   <li>A write or a transaction throws {@code UnavailableException} if nothing was written.
 *       Otherwise it throws {@code OutcomeUnknownException}: clear the flag, and ask {@code
 *       outcomeOf}.
 *   <li>A stream or an iterator throws {@code UnavailableException}. After you clear the flag, an
 *       iterator continues where it was. One over {@code underAny} or {@code counts} may throw
 *       {@code IllegalStateException} instead; open it again. If a listing's {@code filter} or
 *       {@code map} function throws a {@code TryLaterException}, its item comes again; after any
 *       other exception the item is passed over.
 *   <li>A read of a {@code LargeValue} usually finishes. Otherwise it throws {@code IOException};
 *       open the value again.
 *   <li>A backfill, an index build, {@code removeAll} or a move throws one of the exceptions of a
 *       write. The finished steps stay, and the same call continues the work.
 *   <li>A backup or a restore throws {@code UnavailableException}, or a {@code KvException} whose
 *       cause is {@code ClosedByInterruptException}. Repeat the call.
 *   <li>{@code start()} throws {@code UnavailableException} if the flag was set before the call. A
 *       later interrupt does not end the start.
 *   <li>{@code close()} and the calls of an {@code MvccStore} finish. {@code Workers.close} stops
 *       the workers, but does not wait for their handlers.
 *   <li>Methods that declare {@code InterruptedException}, such as {@code Future.get}, throw it and
 *       clear the flag.
 * </ul>
 *
 * <h2>A close during a call</h2>
 *
 * <p>Any thread may close any object at any time. A call that runs meanwhile returns its right
 * result, or throws, without waiting for its timeout. That includes the waits for a mirror, a
 * table, a lock or a background task of a closed node or client. A cursor or a stream never ends
 * early as if it had no more data. The exception depends on the closed object:
 *
 * <ul>
 *   <li>A cursor, a snapshot or an {@code MvccStore}: {@code IllegalStateException}.
 *   <li>A {@code LargeValue}: {@code IOException}.
 *   <li>A lease, or one of Spring's lock adapters: {@code UnavailableException} in a wait, and
 *       {@code IllegalStateException} in a later call.
 *   <li>A mirror: {@code UnavailableException} in {@code await}.
 *   <li>A node or a client: {@code UnavailableException}, or {@code OutcomeUnknownException} for a
 *       write that was sent. Its cursors throw {@code IllegalStateException}, its large values
 *       {@code IOException}, and a backup {@code CancelledException}.
 * </ul>
 *
 * <h2>The common pool</h2>
 *
 * <p>{@code CompletableFuture.runAsync} and parallel streams use the common {@code ForkJoinPool}. A
 * blocking call behaves there as it does in a plain thread. While it waits for a result or a lock,
 * it asks the pool for a spare thread, so that queued tasks can run. A transaction that waits for
 * its commit does not ask, so a pool's size limits those. If the pool has no spare thread left, the
 * call waits without one. The same holds for {@code join} and {@code get} of the futures that
 * Kvorum returns, and of the stages that {@code thenApply}, {@code handle} and the like derive from
 * them.
 *
 * <p>A stage such as {@code thenApplyAsync} or {@code thenCompose} may itself need a thread of the
 * pool. Its {@code join} waits safely while the pool has spare threads, by default 256. Beyond that
 * it behaves like any other future, and may throw {@code RejectedExecutionException}.
 *
 * <p>Other futures do not wait that way, including the result of {@code CompletableFuture.allOf}.
 * In a pool's thread, their {@code join} and {@code get} can run unrelated tasks of the pool on
 * your stack. Inside the body of a transaction, the writes of those tasks are refused, and their
 * reads count as the body's. So join Kvorum's futures one by one in a body, and wait for all others
 * before the transaction.
 *
 * <h2>Parallel streams</h2>
 *
 * <p>A stream of a map, a listing or a feed's reload reads one snapshot in the order of its keys,
 * and does not split. So {@code parallel()} gives the sequential result, and gains no speed. A
 * mirror's stream reads only memory, and may split.
 *
 * <p>In the body of a transaction, the commit checks all that such a stream has read. This also
 * holds if {@code Stream.concat} hands the stream to another thread, unless the stream reads {@code
 * in(tx)}: then the transaction refuses that thread. The commit checks the stages of a future that
 * the body has got from Kvorum, but no other reads that your code makes in another thread. For
 * example, the functions after {@code sorted()} in a parallel stream run in the pool, and so does a
 * {@code flatMap} over a parallel list.
 *
 * <h2>Class loaders</h2>
 *
 * <p>Callbacks of futures, bodies of {@code transactAsync}, subscribers, and listeners of locks and
 * mirrors run on Kvorum's threads. These have the context class loader of the thread that started
 * the node or client. If that loader cannot see Kvorum's classes, they have Kvorum's own loader.
 * This happens when a Spring Boot jar starts its node in the common pool.
 *
 * <p>An application may also share a node that its container has started. If its own loader sees
 * more than the node's, its code runs with its own loader. That holds for its asynchronous calls,
 * feeds, leader tasks, workers, lock listeners, and the loading of its mirrors.
 */
@NullMarked
package io.kvorum.api;

import org.jspecify.annotations.NullMarked;
