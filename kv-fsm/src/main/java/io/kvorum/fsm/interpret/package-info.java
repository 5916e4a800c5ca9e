// SPDX-License-Identifier: Apache-2.0
/**
 * What the commands of the log do. This text is the specification; {@code docs/design} says why.
 *
 * <p><b>Time.</b> The log makes the time. Each request has a time, {@code max(lastCommitTs + 1,
 * clock hint of its entry)}, and a request that is carried out commits at that time. After an entry
 * {@code lastCommitTs} is at least the entry's hint, regardless of the outcomes of its requests. A
 * time to live begins with the commit, so in a prepared transaction it begins with {@code Commit}.
 * Expiries of values, locks and sessions are judged by the time of the request that meets them,
 * never by a clock. {@code Clock} lets time pass in a log that is idle; {@code Watermark} raises
 * the lowest timestamp that can be read, at most to {@code lastCommitTs}, on all replicas alike.
 *
 * <p>From level 3 on a {@code Clock} may <i>follow</i> another group of the store. Such a request
 * brings the log to exactly its timestamp, and changes nothing if the log is there. The hint of an
 * entry with no other request is not above that timestamp, so such an entry handles no due record,
 * and is not the first command of a term. A {@code Clock} that <i>leaps</i> may be far ahead of the
 * leader's clock. Leases end later by a leap of more than a second; everything else expires as the
 * new time says.
 *
 * <p>A {@code Clock} may also set a {@link io.kvorum.fsm.interpret.Ceiling}. A hint of another term
 * counts as above the ceiling, unless the hint is 0 or its entry only follows. A plain {@code
 * Clock} ends the ceiling.
 *
 * <p><b>Conflicts.</b> {@code OnePhase} and {@code Prepare} are refused with {@code Conflict} if a
 * key that they write or have read, or any key of a range that they have read, has a version above
 * their start timestamp; tombstones count, so inserts, deletes and prefix deletes are found. They
 * are also refused if a value that they have read there, by its key or in a range, has expired by
 * their time, which then passes, so that the next start finds the value gone. The start timestamp
 * is a timestamp that could be read when the transaction read; a start below the watermark is
 * {@code StartTooOld}. {@code Write} and {@code DeletePrefix} check no versions.
 *
 * <p><b>Updates.</b> {@link io.kvorum.api.Update#applyTo} turns an update into a mutation, from the
 * value that its key has at the time of the request. Updates check no versions; for locks and
 * holdings they are writes. A {@code Write} with updates is {@code Updated}, with the resulting
 * numbers. If a condition does not hold or a value is large, the write is {@code Unmet}: nothing is
 * written, and its time passes, so a read there sees the value that was found. An overflow, a value
 * that is no number, and a key with both a mutation and an update are {@code Invalid}. A
 * transaction carries updates of numbers only. {@code Prepare} computes their results, and from
 * then on the transaction counts as having read those keys and written the results.
 *
 * <p><b>Assumed writes.</b> A transaction may have read some keys as other transactions were about
 * to leave them. Such a key is a {@code Conflict} unless it has exactly that value and expiry, or
 * is absent as assumed; its timestamp does not count. See {@link
 * io.kvorum.fsm.interpret.AssumedWrites}.
 *
 * <p>From level 3 on, a {@code Prepare} of several groups that has read nothing may start at {@link
 * io.kvorum.fsm.wire.TransactionRequest#BLIND}. It meets locks, but no conflict.
 *
 * <p><b>Locks.</b> A prepared transaction holds a lock on each key it writes, on each key it has
 * read, and on each range it has read. Until it ends, other requests are refused with {@code
 * Locked}:
 *
 * <pre>
 *   meets                        a write lock   a read lock   a range lock
 *   a write of the key           refused        refused       refused
 *   a read of a transaction      refused        -             -
 *   a prefix delete that covers  refused        refused       refused, if any key lies in both
 * </pre>
 *
 * So the keys that the transaction has read stay unchanged, the keys that it writes stay free, and
 * {@code Commit} cannot be refused: it writes at its own time. A read at a timestamp needs to check
 * no lock, because a commit that comes later is above everything that could be read.
 *
 * <p><b>Reservations.</b> From level 3 on, a group with holdings keeps keys for the requests that
 * wait for them. A reservation refuses a transaction with {@code Locked}, in the place of any
 * conflict or lock, and names itself as in {@link io.kvorum.fsm.wire.Priority}. It never refuses a
 * request that is no transaction. It ends {@value
 * io.kvorum.fsm.interpret.InterpreterLimits#RESERVATION_MILLIS} ms after it was last asked for, by
 * the clock hints of the entries.
 *
 * <ul>
 *   <li>A write that is no transaction reserves the key or prefix for which it meets a lock, unless
 *       the lock is {@link io.kvorum.fsm.interpret.InterpreterLimits#STUCK_MILLIS} old. No {@code
 *       Prepare} takes a new lock there until such a write has passed.
 *   <li>A transaction whose priority asks for a reservation reserves the keys that it reads and
 *       writes, whether it is refused or prepared. A younger transaction writes none of these keys,
 *       and takes no lock on the keys that the older transaction writes. The commit of the older
 *       transaction ends the reservation, and so does an {@code Abort} of the reservation. The
 *       abort of one of its runs does not.
 * </ul>
 *
 * <p>From level 4 on, transactions reserve in a group without holdings too. Their reservation keeps
 * the keys of earlier runs, and joins ranges instead of dropping them. A conflict on a key outside
 * it adds all keys with the prefix that this key shares with the nearest reserved range, one byte
 * at least. After a conflict it lasts twice the age of the run's snapshot if that is longer, up to
 * {@value io.kvorum.fsm.interpret.InterpreterLimits#MAX_RESERVATION_MILLIS} ms.
 *
 * <p><b>Ends.</b> {@code Commit} and {@code Abort} may be repeated and then say {@code
 * AlreadyCommitted} or {@code AlreadyAborted}, as does a {@code Prepare} that comes too late. A
 * {@code Commit} without a {@code Prepare} is {@code NotPrepared}. An {@code Abort} without a
 * {@code Prepare} leaves a rollback record, which refuses the {@code Prepare} that may still be
 * under way. Locks with a time to live expire by aborting their transaction. An ended transaction
 * is remembered for {@link io.kvorum.fsm.interpret.InterpreterLimits#FINISHED_MILLIS}; a {@code
 * Prepare} of a transaction that began longer ago than {@link
 * io.kvorum.fsm.interpret.InterpreterLimits#TRANSACTION_AGE_MILLIS} is {@code StartTooOld}, so no
 * {@code Prepare} can outlive the record that would refuse it.
 *
 * <p><b>Several groups.</b> A transaction may have parts in several groups, each with a log of its
 * own. The group in its id decides: its {@code Commit} or {@code Abort} is the end of the whole
 * transaction, and the other groups, the participants, do the same afterwards. The {@code Prepare}
 * of the deciding group names the participants. Its commit is then remembered without a limit in
 * time, until {@code Settled} says that all of them have heard of it; a participant may be away for
 * longer than anything else is remembered. An abort is not remembered that long: a participant that
 * finds no trace of a transaction has it aborted.
 *
 * <p>A value that was read may expire after the {@code Prepare}. So each group reports for how
 * long, at least, no such value will expire; {@code Decide} is a {@code Commit} in the deciding
 * group before a time, and an {@code Abort} from that time on. From level 3 on, the {@code Prepare}
 * of the deciding group may come last and carry that time. If it passes all checks, it then decides
 * in the same way, without a lock.
 *
 * <p>A reader of several groups must not see a transaction's part in one group without its part in
 * another. So {@code lastPhaseTwo} tells when a {@code Commit} was last carried out, from feature
 * level 2 on.
 *
 * <p><b>Routes.</b> {@code Routes} replaces the catalog of the groups and their ranges, whose
 * content means nothing here. If the stored version is not the version that the request names, the
 * outcome is a {@code Conflict}. From feature level 3 on it may replace the catalog of placement
 * instead.
 *
 * <p><b>Ranges that change their group.</b> Several groups may hold one key space together. Each
 * then knows its {@link io.kvorum.fsm.interpret.Holdings}: {@code HandOver(HOLD)} says so first. A
 * write, prefix delete or transaction that touches a key that the group does not hold, or is about
 * to hand over, is {@code NotHeld}; {@code Commit} is not refused. A range goes from one group to
 * another in steps, each in the log of the group that it is about:
 *
 * <pre>
 *   group that receives         group that gives
 *   RECEIVE                                          it must not hold any of the range
 *   Received...                                      data, as of a moment, then later changes
 *                               CLOSE                from here on the range does not change
 *                               GIVE                 Locked while a prepared transaction needs it
 *   Received...                                      the rest
 *   TAKE                                             at a timestamp above that of GIVE
 *                               Received...          deletes what is left
 *                               FORGET
 * </pre>
 *
 * A step that does not fit the group's holdings is a {@code Conflict} and changes nothing. Each
 * attempt has a number. {@code RECEIVE} with a higher number ends the earlier attempt: its {@code
 * Received} and {@code TAKE} are refused from then on, so {@code REOPEN} may give the range back to
 * the group that had closed it. As long as the range was not given away, {@code CLOSE} with a
 * higher number does the same in that group: then the receiving group need not answer. Received
 * data makes no commit record.
 *
 * <p><b>Sessions.</b> {@code Once(session, sequence, request)} is carried out once: its outcome, a
 * refusal too, is kept in the batch of its data, and a repeated request is {@code Duplicate} with
 * that outcome and the position of its entry. Outcomes are kept until a request says that they are
 * acknowledged, or the session ends; a sequence below the acknowledged bound, the session's
 * <i>floor</i>, is {@code SequenceForgotten}, a sequence that is {@link
 * io.kvorum.fsm.interpret.InterpreterLimits#SESSION_WINDOW} or more above the floor is {@code
 * Invalid}. {@code Fence} takes the place of a sequence that was not carried out, so that it never
 * will be. A session expires when it gives no sign of life for its time to live; a session that was
 * closed, has expired or never existed is {@code SessionUnknown}, and so is every request with it
 * from then on: names of sessions are not used again. At the limit of sessions a new session is
 * {@code Invalid} below feature level 3; from that level on the new session ends the session that
 * would expire first.
 *
 * <p><b>Large values.</b> {@code Upload} keeps chunks of a value aside, in order, where no read
 * shows them: a chunk that is sent again must equal the stored chunk, a gap is {@code Invalid}.
 * While {@link io.kvorum.fsm.interpret.InterpreterLimits#UPLOADS} are open, a new upload is {@code
 * UploadsOpen}. {@code FinishUpload} writes a version of the key that refers to the chunks, in the
 * batch of everything else that belongs to a write; it counts as a write for locks, conflicts and
 * watches, and a refusal leaves the upload as it was. From level 4 on it may name a timestamp, and
 * then is a {@code Conflict} or {@code StartTooOld} as a transaction that started there. An upload
 * that makes no progress for its idle time, or is aborted, goes with its chunks; it is {@code
 * UploadUnknown} then, as is a finished upload. The chunks of a version go as a whole, once no read
 * at or above the watermark can see it: each {@code Watermark}, even if it raises nothing, checks
 * the next {@value io.kvorum.fsm.interpret.LargeSweep#SLICE} versions of the index, until a walk
 * that began at the watermark in force has ended.
 *
 * <p>{@code UploadParts} does the same for bytes that are kept beside the log: its records refer to
 * these blobs by their hash. The first such request of a value adds no blob. So a value has begun
 * in the log before any replica keeps bytes for it, and a blob that no record refers to may be
 * deleted once no earlier value is still open.
 *
 * <p>{@code ReplaceUpload} lets a value that was written in chunks refer to the same bytes beside
 * the log: its upload keeps its name, and no version changes.
 *
 * <p>A transaction may give a large value that it has read to more keys. They share the upload,
 * which goes with the last version that refers to it.
 *
 * <p><b>Leases.</b> A {@code Lease} request opens or renews a lease and carries out its steps, all
 * in one commit. It needs no session: a request whose sequence is not above the last is {@code
 * STALE}, and each step can be repeated. A lease keeps <i>keys</i> without an expiry: the seats and
 * tickets of {@link io.kvorum.api.lock}, and announced values. An <i>attachment</i> names the
 * version that it keeps, so a later write of the key is never deleted with the lease.
 *
 * <ul>
 *   <li>A free seat goes to the first attached ticket, in the commit that frees the seat. A seat
 *       without an attachment was written by a transaction, and is taken until it is deleted or
 *       expires. A lock whose tickets wait for that is <i>unsettled</i>, and is checked every
 *       {@value io.kvorum.fsm.interpret.LockGrants#POLL_MILLIS} ms.
 *   <li>A lease expires when its time to live has passed since its last request, but no sooner than
 *       {@link io.kvorum.fsm.interpret.InterpreterLimits#LEASE_GRACE_MILLIS}, or its time to live,
 *       after the first command of a term. Its end deletes all its keys in one commit. Only keys
 *       that a prepared transaction locks go later.
 *   <li>Another write of a seat or ticket ends its attachment. So does {@code GIVE}, which writes
 *       the keys of its range again with the lease's time to live: they travel as plain values, and
 *       the lease attaches them in their new group. The keys of locks are detached all together.
 *   <li>A <i>notice</i> tells a lease of a hand-over or a detached key, in each reply until a
 *       request acknowledges one of these replies.
 * </ul>
 *
 * <p><b>Feature level.</b> {@code RaiseLevel} says that each replica knows the features of a level,
 * see {@link io.kvorum.fsm.interpret.FeatureLevel}. The effect of a request may differ from one
 * level to the next, never between replicas.
 *
 * <p><b>Staged requests.</b> A Write, OnePhase, Prepare or Received that is longer than an entry
 * comes as the chunks of an upload. {@code Staged} drops this upload, regardless of the outcome,
 * and carries the request out at its own place in the log. The outcome is UploadUnknown if the
 * upload is gone, and Invalid if the chunks are not such a request of the given length.
 *
 * <p><b>Read leases.</b> {@code ReadLeaseHolders} replaces the names of the replicas that may hold
 * a read lease. It is {@code Invalid} in an entry of another term than it names.
 *
 * <p><b>Owners.</b> {@code ChangeOwners} writes and deletes entries in the register of owners,
 * whose content means nothing here. It is a {@code Conflict} if the path of a change begins with
 * that of an entry which has changed after {@code seen}, or the other way round. If {@value
 * io.kvorum.fsm.interpret.OwnerRecords#PAGE} or more paths begin with it, a later change of any
 * entry is a conflict. The request is no commit: it changes no key, and makes no commit record.
 *
 * <p><b>Erasures.</b> {@code Erase} keeps the {@link io.kvorum.fsm.interpret.Erasures}. {@code
 * WISH} notes its time. {@code MARK} adds a mark at its time; it is a {@code Conflict} while the
 * group receives a range, or has the data of one that it has given away. {@code DONE} drops the
 * marks before the one that it names, as far as the watermark has reached that. A {@code Watermark}
 * that reaches a mark ends the earlier reservations, and takes all keys, values, numbers and
 * reasons out of the outcomes up to that mark.
 *
 * <p><b>Histories.</b> {@code BeginHistory} appends to the {@link io.kvorum.fsm.interpret.Lineage}.
 * A group reaches level 3 by this request, so from that level on its history has an id.
 *
 * <p><b>State records</b>, outside of the user's key space:
 *
 * <pre>
 *   'E'                                -> u64 wishTs (u64 ts u64 index u64 wishTs)+     erasures
 *   'K' userKey                        -> id                          write lock
 *   'L' userKey                        -> id...                       read lock
 *   'O'                                -> u64 changedTs u64 revokedTs register of owners
 *   'O' path                           -> u64 changedTs bytes         its entry
 *   'R' id u32 ordinal                 -> bound bound                 range lock
 *   'S'                                -> u64                         see AppliedChecksum
 *   'T' u64 dueTs record's key         -> nothing                     to be looked at: l n p s u x
 *   'W'                                -> reservation+                the oldest first
 *   'a' userKey                        -> lease entry u64 commitTs u32 permits     attachment
 *   'c'                                -> u32 sessions u32 prepared u64 nextDue u32 openUploads
 *                                         [u32 unsettled u64 lastPhaseTwo]        absent: 0
 *                                         [u64 changes with 'h']                  absent: 0
 *                                         [u32 leases u64 term u64 termTs]        absent: 0
 *                                         [u64 ceiling u64 its term]              absent: 0
 *   'f'                                -> u8 level                    feature level; absent: 1
 *   'g'                                -> u64 done u64 target next    walk over 'v'
 *   'h'                                -> part*                       holdings; absent: every key
 *   'i'                                -> history+                    lineage, oldest first
 *   'k' lease entry                    -> userKey                     key of a lease
 *   'l' lease                          -> LeaseRecordProto
 *   'm' u64 upload                     -> u64                         references to it besides one
 *   'n' key of seat 0                  -> nothing                     unsettled lock
 *   'o' u64 session u64 run            -> OutcomesRecordProto         sequences of the run
 *   'p' u64 upload                     -> UploadRecordProto           of blobs
 *   'p' u64 upload u64 number          -> sha256(32) u32 length       blob, outside the log
 *   'q'                                -> name (' ' name)*            may hold a read lease, UTF-8
 *   'r'                                -> u64 version bytes           catalog of routes
 *   's' u64 session                    -> SessionRecordProto
 *   'u' u64 upload                     -> UploadRecordProto
 *   'u' u64 upload u64 number          -> bytes                       chunk
 *   'v' userKey u64 commitTs           -> u64 upload                  version with a large value
 *   'w' u64 highestTs                  -> varint (highestTs - first commitTs) commit+
 *   'x' id                             -> TransactionRecordProto      writes and reads included
 *   'y' id                             -> nothing                     decided here, not settled
 *   'z'                                -> u64 version bytes           catalog of placement
 *
 *   id, lease, entry := u64 high u64 low
 *   bound := u32 length bytes | u32 -1                                none
 *   part  := u8 state u64 since u64 move bound bound                  state: as they are declared
 *   reservation := u64 since u64 hint u8 count [u32 millis] (u8 isWritten bound bound)*
 *                  since 0: no transaction; from level 4 on, count + 128 announces millis
 *   history := id u8 isFork u64 term u64 index u64 parentTs u64 beginTs u64 foundedTs
 *
 *   commit  := varint (commitTs - that of the commit before, or itself) varint changes  change*
 *   change  := varint (length * 4 + kind) key  detail
 *   detail  := kind 0, deleted: nothing | kind 1, put: nothing
 *            | kind 2, put that expires: varint (expireAt - commitTs)
 *            | kind 3, prefix deleted: varint 0 | varint (length + 1) excludePrefix
 *   varint  := seven bits a byte, the lowest first
 * </pre>
 *
 * <p><b>Outcomes</b> ('o') of a session are kept in runs of {@value
 * io.kvorum.fsm.interpret.OutcomeTable#RUN} sequences, {@code sequence / RUN} being the number of
 * the run. A record is written once an entry, without the outcomes below the floor, and goes when
 * the floor has passed the whole run.
 *
 * <p><b>Commit records</b> ('w') say which keys each commit has changed, as the requests name them,
 * for watches; the values are in the store. One record holds the commits of an entry, or of a part
 * of it that fills {@value io.kvorum.fsm.interpret.CommitRecords#FULL_BYTES} bytes. A value that
 * had expired at its own commit counts as deleted. {@code Watermark} removes all records whose
 * highest timestamp it reaches; expiry makes no record, because an expiry is no commit.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>T1. Times rise strictly in the order of the log; a {@code Clock} that follows has none.
 *   <li>T2. No commit lands at or below a timestamp that could be read before.
 *   <li>T3. The writes and the reply of an entry depend on the store's content and the entry alone:
 *       not on clocks, on the grouping of entries, or on the progress of collection.
 *   <li>T4. Applying entries again that were applied changes nothing (they are skipped by
 *       position).
 *   <li>T5. Committed transactions are serializable in the order of their commit timestamps.
 *   <li>T6. A prepared transaction that has not expired commits when it is asked to.
 *   <li>T7. A transaction ends once.
 *   <li>T8. Locks stand exactly where prepared transactions have put them.
 *   <li>T9. A request with a session and a sequence takes effect at most once.
 *   <li>T10. Everything kept is bounded, by {@link io.kvorum.fsm.interpret.InterpreterLimits} or by
 *       time. Only the register of owners grows with the number of maps and counters.
 *   <li>T11. Above the watermark the commit records name every commit that changed data, once, with
 *       the keys it changed, and nothing else. {@code Received} is no commit.
 *   <li>T12. The chunks or blobs of an upload are all there, and none that belongs to no upload;
 *       each upload is open, or belongs to as many versions and prepared transactions as are
 *       counted. Every large version that a read at or above the watermark can see has its upload.
 *   <li>T13. Attachments and the keys of leases name each other, and each lease counts its keys.
 *       While a seat is free and an attached ticket waits for it, the lock is unsettled.
 * </ol>
 */
@NullMarked
package io.kvorum.fsm.interpret;

import org.jspecify.annotations.NullMarked;
