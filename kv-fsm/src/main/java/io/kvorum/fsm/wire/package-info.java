// SPDX-License-Identifier: Apache-2.0
/**
 * The bytes that travel through the Raft log: commands, and the replies to them.
 *
 * <p>This text and {@code command.proto} are the format's specification. All of it is protobuf:
 *
 * <pre>
 *   log entry    = client's part, leader's part
 *   client's part= Command { version, requests }            one or many requests
 *   leader's part= Command { clock_hint, version? }         appended; version: if above 1
 *   request      = body, (once | next)?                     either: at most once
 *   body         = Write { mutation..., update... }         all at one commit timestamp
 *                | DeletePrefix { prefix, exclude_prefix? }
 *                | OnePhase { transaction }
 *                | Prepare { id, transaction, lock_millis, participant..., decide_before? }
 *                                                           0: until committed or aborted
 *                                                           decide_before: since version 3
 *                | Commit { id } | Abort { id }
 *                | OpenSession { millis } | KeepAlive { session } | CloseSession { session }
 *                | Watermark { min_retained_ts }
 *                | Clock { at_least, kind }                 0: to the leader's clock
 *                | Fence                                    only with once
 *                | Upload { upload, first, chunk..., idle_millis }       upload 0: a new one
 *                | FinishUpload { upload, key, chunks, length, checksum, expiry, move?,
 *                                 unchanged_since? }        move: since version 2
 *                                                           unchanged_since: since version 4
 *                | AbortUpload { upload }
 *                | UploadParts { upload, first, part..., idle_millis }  since version 2
 *                                                           none, and upload 0: a new one
 *                | RaiseLevel { level }                     since version 2
 *                | BeginHistory { id, fork_at, founded_at } since version 3
 *                | Staged { upload, length, ofMove }         since version 3
 *                | Lease { lease, sequence, acknowledged, millis, owner, step..., ends }
 *                                                           since version 3
 *                | ReadLeaseHolders { term, replica... }        since version 5
 *                | ChangeOwners { seen, mutation..., revokes }  since version 6
 *                | Erase { step, ts }                       since version 6
 *                | Settled { id... }                        since version 2; several: version 3
 *                | Decide { id, before }                    since version 2
 *                | Routes { replaced, content }             since version 2
 *                | HandOver { step, range..., move, after }               since version 2
 *                | Received { move, mutation... }           since version 2
 *   once         = session, sequence, acknowledged_below    0: nothing is said
 *   next         = skipped, acknowledged_more               see below
 *   transaction  = start_ts, mutation..., read_key..., read_range(start?, end?)..., update...,
 *                  assumed mutation..., since?, reserves?   these three: since version 3
 *   step         = entry, acquire | keep | release | announce | withdraw
 *   part         = sha256(32) length(u32)                   bytes beside the log
 *   id           = high, low                                128 bits, made by its initiator; high
 *                                                           names the group that decides, if there
 *                                                           are several
 *   mutation     = key, put(value), expiry
 *                | key, delete(true)
 *   update       = kind, key, expected, value, live_millis, replaces_expiry     since version 3
 *   expiry       = expire_at                                0: never
 *                | live_millis                              since version 2
 *   reply        = version, term, index, outcome...         one outcome a request, in order
 *                | version, term, index, already_applied    replayed: no outcomes
 *   outcome      = committed_ts | prepared_ts, life_millis | aborted_ts
 *                | already_committed_ts | already_aborted
 *                | conflict(kind, key) | locked(key, holder id) | start_too_old(oldest)
 *                | not_prepared | invalid(why)
 *                | updated(commit_ts, has_written, number...)
 *                | unmet(ts, index, (value | left_out)?)
 *                | duplicate(outcome, term, index) | fenced
 *                | session_unknown | sequence_forgotten(oldest)
 *                | upload_unknown | uploads_open(count) | not_held(key)
 *                | lease(status, commit_ts, result..., notice...)
 * </pre>
 *
 * <p>The effects of the requests, and the meanings of the outcomes, are specified in the package
 * {@code io.kvorum.fsm.interpret}. A request about a session carries neither {@code once} nor
 * {@code next}, and a duplicate holds no duplicate.
 *
 * <p>Two protobuf messages laid end to end are one message that has the fields of both, so the
 * leader joins the commands that come together into one entry, and appends its clock hint, without
 * encoding a client's part again. Requests of one session that come together name it once: a {@code
 * next} stands for a {@code once} with the session of the last request before it in the command
 * that has either, its sequence + 1 + skipped, and its acknowledged_below + acknowledged_more. The
 * last value of a field wins: a hint that a client wrote itself has no effect, and is refused if it
 * is more than a second ahead of the leader's clock; a client that has seen a timestamp and wants
 * the log to be past it sends a Clock. A Clock has the same limit, unless it leaps.
 *
 * <p>Rules:
 *
 * <ol>
 *   <li>A command carries at least one request. Its requests are carried out in order, each with an
 *       outcome of its own; a refused request leaves its neighbours alone.
 *   <li>The leader decodes a command before it enters the log and refuses a command that does not
 *       decode. A replica that meets bytes in its log that do not decode has damaged bytes and
 *       stops.
 *   <li>A field, request, mutation or outcome that this version does not know makes a command or
 *       reply malformed if it says that it is of a known version. A meaning is added with a new
 *       version number only; a number once used is never used for something else.
 *   <li>A replica that meets a command of a newer version stops before it applies anything of it:
 *       guessing would let it differ from the others.
 * </ol>
 *
 * <p>A command's version is the lowest version that knows all its requests. It is also the feature
 * level that the group must have before its log may hold the command: see {@link
 * io.kvorum.fsm.interpret.FeatureLevel}. Clients write 1, and the leader appends the right version.
 *
 * <p>The compiler does not check the code that tells kinds of requests apart. For a new kind or a
 * new field, go through these classes:
 *
 * <ul>
 *   <li>Its bytes: {@code RequestEncoder}, {@code RequestDecoder}, {@code Commands}, {@code
 *       PlainPuts}.
 *   <li>Its effect: {@code Interpreter}; {@code Uploads}, {@code StagedWrite} and {@code
 *       GroupWrites} if it can be long.
 *   <li>The reads that must wait for it: {@code Footprint} and {@code UnappliedEntries}. A test
 *       fails for a kind without a footprint, but not for a field.
 *   <li>How it moves the time: {@code Command}, {@code LeaderClock}, {@code RestorePlan}.
 *   <li>Who may send it: {@code Authorization}, {@code OperatorCalls}, {@code Proposable}.
 *   <li>When a leader admits it: {@code FoundingGate}, {@code ReplicaEvents}, {@code ReserveGate},
 *       {@code WriteBarrier}, {@code MoveThrottle}, {@code Urgency}, {@code ReservationBypass}.
 * </ul>
 *
 * <p>Versions:
 *
 * <ul>
 *   <li>1, of the release 0.1.
 *   <li>2 adds RaiseLevel, values whose time to live begins with their commit, transactions over
 *       several groups (participants, Settled and Decide), Routes, the requests that hand ranges
 *       over, and UploadParts. Of the release 0.2.
 *   <li>3 adds the kind of a Clock, BeginHistory, Lease, Staged, updates, assumed writes and the
 *       catalog of placement.
 *   <li>4 adds no request. Its level begins the checksum of the applied entries.
 *   <li>5 adds ReadLeaseHolders.
 *   <li>6 adds ChangeOwners and Erase.
 * </ul>
 */
@NullMarked
package io.kvorum.fsm.wire;

import org.jspecify.annotations.NullMarked;
