// SPDX-License-Identifier: Apache-2.0
/**
 * Several groups as one store.
 *
 * <p>Each group has a log, a store and a clock of its own; nothing orders the commits of two of
 * them. Three things make the groups one store:
 *
 * <ul>
 *   <li><b>Routes.</b> The catalog says which group holds a key. The first group of the nodes
 *       replicates it, see {@link io.kvorum.raft.internal.cluster.shard.routes.Catalog}. Each group
 *       knows in its own log which keys it holds, and refuses all others: a node may know an old
 *       catalog.
 *   <li><b>Transactions</b> over several groups are prepared in each, decided in one, and committed
 *       in the others, see {@link io.kvorum.raft.internal.cluster.shard.commits.TwoPhaseCommit}. A
 *       transaction in a single group is a single entry of its log.
 *   <li><b>Snapshots.</b> A read over several groups asks each of them up to three times, and
 *       counts if its keys have not changed in between, see {@link
 *       io.kvorum.raft.internal.cluster.shard.reads.Snapshots}. A backup takes a cut: one timestamp
 *       of all groups, see {@link io.kvorum.raft.internal.cluster.shard.reads.GlobalTimestamps}.
 * </ul>
 *
 * <p>Why that is strictly serializable. A transaction that writes in several groups happens when
 * its last part is prepared, or checked by the decision: at that moment all its reads are
 * unchanged, its locks keep them unchanged until each part has ended, and no reader has seen any of
 * its writes. The transaction counts from its decision, which comes later. A read of one group that
 * could miss a decided transaction commits its part first, see {@link
 * io.kvorum.raft.internal.cluster.shard.reads.ShardTimestamps}. A snapshot shows values that all
 * its keys had at one moment of the call, except that two values which expire in different groups
 * during the call may show so in either order. A cut is a moment at which no group writes; every
 * transaction that was decided before the cut is committed everywhere before the cut gets its
 * timestamp.
 *
 * <p><b>Keys that move.</b> {@link io.kvorum.raft.internal.cluster.shard.moves.MigrationScheduler}
 * has the catalog record the ranges to move, and moves them in pieces, see {@link
 * io.kvorum.raft.internal.cluster.shard.moves.RangeMigration}. The group that gets a piece takes it
 * at a timestamp <i>s</i> above all commits of the former group in the piece. So a read below
 * <i>s</i> goes to the former group, which deletes its copy only at timestamps above <i>s</i>, and
 * a read at or above <i>s</i> to the new group. No commit of the piece can be missed or seen twice:
 * the former group makes none after it has given the piece away, and the new group none before it
 * has taken it.
 *
 * <p><b>The first group</b> is a store of its own, unless it gets the first routes with all keys.
 * Then it is a group like the others, and its clients change over, see {@link
 * io.kvorum.raft.internal.cluster.shard.CatalogRoutes}.
 *
 * <p><b>A group without keys</b> can be retired, see {@link
 * io.kvorum.raft.internal.cluster.shard.moves.Retirement}.
 *
 * <p><b>Moves that fail.</b> An attempt may end anywhere, also with the node that makes it. It
 * stays in the catalog until its outcome is known, see {@link
 * io.kvorum.raft.internal.cluster.shard.moves.RangeMigration#recall}; moves of other keys go on
 * meanwhile. As long as the group that holds the piece has not given it away, this group alone ends
 * the attempt and takes writes again, even if the other group is lost. Afterwards only the other
 * group knows whether it has taken the piece, and the piece waits for its answer. Keys that a group
 * has received and not taken are never read, and are deleted later.
 *
 * <p>A reader learns from the group itself that its catalog is old. The group must hold the keys in
 * a state that is at least as new as the read's timestamp, and that came after the read had begun:
 * then no other group had taken them before. After each read a watch checks whether its groups
 * still hold the range, and drops the events of that read if not.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>G1. A part is committed only if the transaction is decided, and each part of a decided
 *       transaction is committed in the end.
 *   <li>G2. After a read has seen one part of a transaction, every later read sees all others.
 *   <li>G3. No commit of any group lands at or below a cut after it was handed out, and none of a
 *       group that is read at or below a snapshot.
 *   <li>G4. A transaction whose node is gone ends within about fifteen seconds.
 *   <li>G5. At each moment at most one group accepts writes of a key, and every write that was
 *       committed in the key's former group is in its present group.
 * </ol>
 */
@NullMarked
package io.kvorum.raft.internal.cluster.shard;

import org.jspecify.annotations.NullMarked;
