// SPDX-License-Identifier: Apache-2.0
/**
 * Watching a range of the replicated key space: {@code ReplicatedKv.watch}.
 *
 * <p>A subscription is a position, a commit timestamp, and a demand. While there is demand it reads
 * the next commit records above its position from this replica's own store, and the values that
 * they name at the timestamp of their commit; at the end it waits until a higher timestamp is
 * applied. Past and live commits are one path, and nothing is kept for a subscriber that does not
 * ask. A leader change, an install of a checkpoint, or a restart of other replicas is nothing
 * special: the store shows whole commits in the order of the log, whichever way it got them.
 *
 * <p>The watches of one group that are at the end share one walk over the records, {@code
 * IdleWatches}. So a commit wakes only the watches of its keys. The idle watches of a client join
 * that walk through a feed.
 *
 * <p>A watch holds nothing back. The watermark removes commit records when it reaches them, and a
 * subscription whose position it has passed ends with ReadTimestampCompactedException. The
 * watermark is checked after the records were read, and it only rises, so a page that passes has
 * lost nothing. A first position that a restore or a recovery has left out ends the subscription in
 * the same way.
 *
 * <p>Invariants of a subscription:
 *
 * <ol>
 *   <li>W1. A subscription delivers each commit above its first position that changes something in
 *       its range, once, whole, in rising order, or ends with an error. Events that report progress
 *       change nothing and stand in the same order; no commit of the range is delivered after a
 *       progress event with a timestamp at or below its own.
 *   <li>W2. Signals come one after the other; never more events than were asked for; nothing after
 *       the end, and at most the event under way after a cancel.
 *   <li>W3. Between two turns a subscription holds no event; within a turn, a page of records and
 *       one event.
 *   <li>W4. A subscription has at most one task queued, one waiter and one alarm, so the cost of a
 *       node's watches is bounded by their number.
 * </ol>
 *
 * <p>The shared walk reads only the keys of each commit. A node's watches over several of its own
 * groups walk alone. A long record is decoded once, and each watch looks up its own range in it
 * ({@code CommitPages}).
 *
 * <p>A lost group cannot wake its watches. So once a second, {@code WaitingWatches} wakes those
 * whose keys have moved, or whose group has come to this node or left it.
 */
@NullMarked
package io.kvorum.raft.internal.group.watch;

import org.jspecify.annotations.NullMarked;
