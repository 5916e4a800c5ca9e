// SPDX-License-Identifier: Apache-2.0
/**
 * Admission to a group: which directory may vote, and whose messages a replica listens to.
 *
 * <p>Raft relies on what each replica has promised: the terms in which it voted, and the entries
 * that it acknowledged. Both are stored in its data directory. A replica whose directory was lost,
 * or replaced by an older copy, comes back without that memory; if it voted at once, it could help
 * a replica to lead that lacks acknowledged writes. So it is <em>admitted</em> first:
 *
 * <ol>
 *   <li><b>Asking.</b> The replica accepts no vote, no append and no question of a leader, and asks
 *       the other members for their terms. Every leader that it may have voted for was elected by a
 *       majority, and each member of that majority knows the leader's term. So the highest term
 *       among enough of the other members is at least the highest term in which a leader counts on
 *       this replica: the <em>floor</em>. That takes {@code n - n / 2} of {@code n} members, not
 *       counting this replica: they intersect every majority in some other replica. Equally many
 *       must name the same members: the replica's settings may be older than the last membership
 *       change, and the leader that made a later change had a majority that knows the change. A
 *       leaving member is named until the change is committed: a leader of long ago may have begun
 *       a change that never commits.
 *   <li><b>Learning.</b> The replica takes appends and checkpoints of leaders whose term is not
 *       below the floor, so it acknowledges only what it really holds. It still casts no vote and
 *       does not stand for election: it may lack entries that it has acknowledged. It has a new
 *       entry committed, and waits until it has applied it. Every entry that it had acknowledged
 *       stands before that entry, or is in no log that can win.
 *   <li><b>Admitted.</b> The replica votes again, in terms above the term of that entry.
 * </ol>
 *
 * <p>The replica does not ask for its floor before an election timeout has passed: a vote that the
 * lost directory gave is counted no longer than that. In a group of two the second step forbids no
 * vote: the other member holds every entry that was ever committed, and could not be elected
 * otherwise.
 *
 * <p>A replica that joins may be needed for a majority as soon as it is a member, and no leader can
 * commit an entry for it without a majority. So it votes before the third step. It asks the leader
 * for the members, who must not include it, and then for the newest entry that is committed. It
 * notes that entry and the leader's term on its disk before it asks to be added, because the group
 * may need its vote after a restart too. When its log reaches that entry in that term or a later
 * one, it votes and stands in later terms. If it was a member long ago, its old acknowledgements
 * count only for leaders that have it among their members. The present leader has not, so every
 * entry that was committed with the replica's help is committed by now. A candidate that still has
 * the replica among its members, because the candidate missed the change by which this replica had
 * left, lacks that change, and gets no vote. A newcomer gets entries before it is a member. It is
 * admitted only when its membership is committed, because the addition can still be broken off.
 *
 * <p>A group that starts for the first time has nothing to remember. When a majority of the
 * members, this replica included, was never admitted, and all others say the same, this replica is
 * admitted if its {@code FoundingRule} agrees. The rule may also let it go on without members that
 * cannot be reached for some seconds. The replica records which directories were there, as some of
 * them may still be asking when it has gone ahead; it tells these replicas that they began
 * together, and they are admitted, too. While a majority of the directories is there, no replica
 * with a lost directory can mistake its start for the first start. A replica that was never started
 * counts as one whose directory is lost.
 *
 * <p>A node that deletes its data of a group records the deletion. When such a group is made again,
 * a member that does not answer may still have the old data, and could win an election with it. So
 * the group begins only when all members have said that they have no data.
 *
 * <p>An older copy looks like the directory that it was copied from. The records of the other
 * replicas expose the copy: each start of a replica has a number and a random mark, which the
 * replica reports to the others, and they keep the newest start. A replica that is told of a later
 * start than its own begins to ask. So does a replica whose directory has had another start with
 * the same number; each replica reports its last 32 starts for this purpose. A replica gives a peer
 * no vote, acknowledgement or term, and takes no vote from it, before that peer has answered,
 * however long this takes. So a majority in which the older copy meets a replica that knows better
 * detects the copy. Detection is impossible while all replicas that saw the later start are away.
 * An additional group also asks each peer about the node's first group, and distrusts its directory
 * when the first group does: a peer may have met the later start in the first group only.
 *
 * <p>{@link io.kvorum.raft.internal.group.member.VoteGate} applies these rules to each vote,
 * candidacy and new term, and states its invariants.
 */
@NullMarked
package io.kvorum.raft.internal.group.member;

import org.jspecify.annotations.NullMarked;
