// SPDX-License-Identifier: Apache-2.0
/**
 * How a read finds the state that it must see. Every read finds a timestamp, waits until the local
 * store has applied it, and reads the local store there ({@code ReadTimestamps}); no commit ever
 * lands at or below a timestamp that was readable. For {@link io.kvorum.api.ReadOptions} of the
 * kinds atLeast and at the caller names the timestamp. For the other kinds it is the newest
 * timestamp once a log index is applied, and a stale read skips even that wait while the last
 * awaited index was requested recently enough ({@code Freshness}).
 *
 * <p><b>Linearizable reads.</b>
 *
 * <p>The index comes from the leader, which, for a read that began at the moment {@code b}:
 *
 * <ol>
 *   <li>notes its term {@code T}, checks that it leads and has committed an entry of {@code T};
 *   <li>takes its commit index {@code c};
 *   <li>waits for a round of term probes that began after that: a majority of the voters, itself
 *       included, must be in no term above {@code T}; reads that come while a round runs share the
 *       next round; the other voters are asked only when that majority is not there within
 *       milliseconds;
 *   <li>checks that it still leads in {@code T}, and answers {@code c}.
 * </ol>
 *
 * <p>Why that is enough. Let a write be acknowledged before {@code b}, committed by the leader of a
 * term {@code W}.
 *
 * <ul>
 *   <li>{@code W > T} is impossible. That leader got the votes of a majority, each from a replica
 *       that was in term {@code W} from then on: terms never fall, not even through a restart, as a
 *       vote is on disk before it is sent. The round asked its majority after {@code b}, so a
 *       replica in both would have answered with {@code W} or more.
 *   <li>{@code W = T}. This replica led then too (a term has one leader, and a replica that loses
 *       leadership never regains it in the same term), so this replica itself committed the write,
 *       before {@code b}, and {@code c}, taken after {@code b}, covers it.
 *   <li>{@code W < T}. The write is in the log of the leader of {@code T}, below the first entry of
 *       {@code T}; that entry is committed (step 1), so {@code c} covers it.
 * </ul>
 *
 * <p>A follower asks the leader after {@code b}, so the same holds. No clock is read; a leader that
 * was paused for however long answers only when a majority still stands behind it. A group of one
 * is its own majority and needs no round.
 *
 * <p>A follower's question also carries its term, as it is after {@code b}. If that is not above
 * {@code T}, and the follower and the leader are a majority of the voters, as in a group of three,
 * they are the majority of step 3 and no round is needed. A replica that does not know yet what it
 * has promised sends no term, just as it answers no probe.
 *
 * <p>Followers share their questions as the leader shares its rounds ({@code SharedRounds}).
 *
 * <p><b>Lease reads</b> skip step 3 while a lease lasts ({@code LeaderLease}). With its term a
 * replica answers for how long it will support no other leader by itself: its election timeout,
 * less the time since it last heard of the asker. {@code VoteGate} keeps that promise: the replica
 * refuses all votes until then, also after a restart. So until the shortest promise of a majority
 * has run out, counted from the beginning of the round and with a quarter left as margin, no other
 * leader is elected. Only the leader's own step into a later term ends the promises early, which is
 * how leadership is handed over. A leader also gives up its lease before a hand-over. The lease is
 * checked after the call began and after the commit index was taken, so the argument above holds
 * with the moment of that check in the place of the round; any event between the check and the read
 * of the store does no harm, because a write that is acknowledged by then was not acknowledged when
 * the call began. The assumptions stand in {@link io.kvorum.api.ReadOptions#lease}.
 *
 * <p><b>Entries that a read may pass.</b> A replica notes what each entry may change when it
 * appends it ({@code UnappliedEntries}). A read that knows its keys does not wait for its index if
 * the log holds the leader's entries up to there, and no unapplied one may change those keys: by a
 * write, by ending the lease that has announced one, or by moving the time past the expiry of one.
 * Those keys then look the same at the applied timestamp. That timestamp is right for them only, so
 * it is never returned to a caller ({@code NarrowTimestamp}). A later stale read waits briefly for
 * the entries that were passed.
 *
 * <p><b>Read leases</b> let any replica find an index without a message ({@code ReadLease} at the
 * holder, {@code ReadLeaseGrants} at the leader). {@code docs/design/tla/ReadLeases.tla} models
 * them.
 *
 * <ul>
 *   <li>H1. While a lease lasts, the leader commits nothing above its floor that the holder has not
 *       confirmed. The holder counts from before its request, and the leader a third longer from
 *       its grant. So the end of the holder's log covers every committed entry.
 *   <li>H2. The floor is the leader's last index when the lease begins, and renewals without a gap
 *       keep it. A holder uses its lease only once it has applied the floor.
 *   <li>H3. A replica notes an entry before it confirms it. An entry of an unknown kind may change
 *       everything.
 *   <li>H4. No later leader commits while a lease lasts. A leader grants one only to a replica that
 *       a committed entry names, and confirms its leadership afterwards. A new leader commits
 *       nothing until each replica that its log may name has answered in its term, or a lease's
 *       time has passed. A removal of a member ends all leases first.
 *   <li>H5. A holder that costs writes too much time ({@code HolderDelays}) gets no renewal, and
 *       waits twice as long after each lapse. One that closes or is no longer read returns its
 *       lease.
 *   <li>H6. A read never waits for an entry that may not commit. It asks the leader instead.
 * </ul>
 *
 * <p>The commit index that Ratis's own read index answers from is not confirmed by a round that
 * began after the read, which is why it is not used.
 *
 * <p>A stale read compares no clocks of two hosts: the replica remembers when its last confirmed
 * read began, by its monotonic and its wall clock.
 */
@NullMarked
package io.kvorum.raft.internal.group.read;

import org.jspecify.annotations.NullMarked;
