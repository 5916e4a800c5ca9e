// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which group a replica belongs to. {@link io.kvorum.raft.internal.node.startup.StartPlan}
 * reads the directory and asks the seeds before any resource is opened; the replica then resumes,
 * joins or founds a group. The package also begins the new history of a restored directory, and
 * handles a lone founder that its former group contacts.
 *
 * <h2>Founding</h2>
 *
 * <p>A seed reports a request to found the cluster in its status. Until then no seed reports a set
 * of seeds, so the request adds a condition to the protocol of {@code Formation} and changes none.
 *
 * <p>{@code DefaultId} ties a member's directory to its host, so a copy on a second host is
 * refused. A group of one keeps its id, and {@code IDENTITY} then notes its host. Two such
 * directories would be two clusters, so the node asks the seeds before it starts and again once it
 * listens ({@code FirstTryGrowsTest}).
 *
 * <h2>Seeds</h2>
 *
 * <p>{@code SeedDiscovery} greets each seed as a member would. The greeting carries id, address and
 * history, so the meeting needs no message of its own.
 *
 * <p>Readiness goes by a count of the seeds ({@code SeedHistories}). If one seed of another history
 * were enough, one wrong volume would take a whole cluster out of service. With fewer than three
 * seeds it still does, until that seed is emptied or started on the right volume.
 *
 * <p>A greeting that would move an id makes the receiver ask the old address first ({@code
 * IdCheck}). The answer names the start of the replica there, so one process at two addresses is no
 * conflict.
 *
 * <p>{@code Standby} has the learners of the first group join again. A node that moves greets only
 * the voters. So the leader greets each learner that has not answered since its own start, and each
 * learner asks the leader for the addresses once in an election timeout.
 *
 * <h2>Histories</h2>
 *
 * <p>The id of a history is a state record, so a group gets it through the log. Requests of Ratis
 * carry the id of their group in a protobuf field that Ratis ignores. Kvorum's own requests carry
 * the id of the node's first group. The receiver refuses another id. A replica without an id is not
 * checked: it is empty, or its group has yet to raise its feature level.
 *
 * <p>A return to disk snapshots keeps the id, so each replica notes which timestamps the log has
 * skipped around its start ({@code Timeline}). A watch that starts at one of them has seen commits
 * that are lost, unless another group of the store has a commit with that timestamp. The same file
 * lists the announcements that have ended, for exports and undos of a past moment. It is no state
 * record, because replicas of two releases must hold the same bytes.
 */
@NullMarked
package io.kvorum.raft.internal.node.startup;

import org.jspecify.annotations.NullMarked;
