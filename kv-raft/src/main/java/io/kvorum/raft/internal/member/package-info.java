// SPDX-License-Identifier: Apache-2.0
/**
 * Who takes part in a group: which directory may vote, and whose messages a replica listens to.
 *
 * <p>Raft relies on what each replica has promised: the terms in which it voted, and the entries
 * that it acknowledged. Both stand in its data directory. A replica whose directory was lost, or
 * replaced by an older copy, comes back without that memory; if it voted at once, it could help a
 * replica to lead that lacks acknowledged writes. So it is <em>admitted</em> first:
 *
 * <ol>
 *   <li><b>Asking.</b> It hears no vote, no append and no question of a leader, and asks the other
 *       members for their terms. Every leader that it may have voted for was elected by a majority,
 *       and each of that majority knows the leader's term. So the highest term among enough of the
 *       others is at least the highest term in which a leader counts on this replica: the
 *       <em>floor</em>. Enough are {@code n - n / 2} of {@code n} members, this one not counted:
 *       they meet every majority in a replica besides this one. As many must name the same members:
 *       its settings may be older than the last change of them, and whoever has made a later change
 *       had a majority that knows it. Who is to leave is named until the change is committed: a
 *       leader of long ago may have begun one that never will be.
 *   <li><b>Learning.</b> It takes appends and checkpoints of leaders whose term is not below the
 *       floor, so it acknowledges only what it really holds. It still votes for nobody and does not
 *       stand for election: it may lack entries that it has acknowledged. It has a new entry
 *       committed, and waits until it has applied it. Whatever it had acknowledged stands before
 *       that entry, or is in no log that can win.
 *   <li><b>Admitted.</b> It votes again, in terms above the one of that entry.
 * </ol>
 *
 * <p>It does not ask for its floor before an election timeout has passed: a vote that the lost
 * directory gave is counted no longer than that. In a group of two the second step forbids no vote:
 * the other one holds all that was ever committed, and could not be elected otherwise.
 *
 * <p>A replica that joins may be needed for a majority from the moment on at which it is a member,
 * and nobody can commit an entry for it without a majority. So it votes before the third step. It
 * asks the leader for the members, who must not include it, and then for the newest entry that is
 * committed. It notes that entry and the leader's term on its disk before it asks to be added,
 * because the group may need its vote after a restart too. When its log reaches that entry in that
 * term or a later one, it votes and stands in later terms. If it was a member long ago, what it
 * acknowledged then counts only for leaders that have it among their members. This one has not, so
 * whatever was committed with its help is committed by now. A candidate that still has it among its
 * members, because it missed the change by which this replica had left, lacks that change, and gets
 * no vote.
 *
 * <p>A group that starts for the first time has nothing to remember. When a majority of the
 * members, this one included, was never admitted, and all others can be reached and say the same or
 * cannot be reached for some seconds, this one is admitted. It keeps which directories were there,
 * as some of them may still be asking when it has gone ahead; to these it says that they began
 * together, and they are admitted, too. While a majority of the directories is there, no lost one
 * can take its start for the first. A replica that was never started counts as one whose directory
 * is lost.
 *
 * <p>A node that deletes what it holds of a group leaves a note of it. When such a group is made
 * again, a member that does not answer may still have the old data, and could win an election with
 * it. So the group begins only when all members have said that they have none.
 *
 * <p>An older copy looks like the directory that it was copied from. What gives it away is what the
 * others have seen: each start of a replica has a number and a random mark, which it tells the
 * others, and they keep the newest. A replica that is told of a later start than its own begins to
 * ask. So does one whose directory has had another start with the same number; it tells its last 32
 * starts for that. A replica gives a peer no vote, acknowledgement or term, and takes no vote from
 * it, before that peer has answered, however long this takes. So a majority in which the older copy
 * meets a replica that knows better finds it out. Nobody can tell when all who saw the later start
 * are away. A further group also asks each peer about the node's first group, and forgets when that
 * does: a peer may have met the later start in the first group only.
 *
 * <p>{@link io.kvorum.raft.internal.member.VoteGate} applies these rules to each vote, candidacy
 * and new term, and states its invariants.
 */
@NullMarked
package io.kvorum.raft.internal.member;

import org.jspecify.annotations.NullMarked;
