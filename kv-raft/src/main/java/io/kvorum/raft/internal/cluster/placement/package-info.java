// SPDX-License-Identifier: Apache-2.0
/**
 * Decides where replicas belong. Nothing here asks a node: {@link
 * io.kvorum.raft.internal.cluster.placement.PlacementPlan} turns the observed state into the next
 * steps.
 *
 * <p>The first group replicates the catalog of placement as a state record beside the routes, from
 * feature level 3 on. Its content is a {@code PlacementProto} of {@code node.proto}.
 *
 * <p>{@code Reconciler} runs on every node, and starts or deletes replicas as that catalog and the
 * routes say. Each of its decisions rests on one {@code ClusterView}, a poll of all nodes'
 * statuses. In the leader of the first group, {@code Planner} adds the {@code FailureHistory} of
 * earlier views and asks the pure {@code PlacementPlan} for steps. The reconciler sends them to the
 * leaders of the groups. {@code ReplicaCalls} and {@code LeaderCalls} carry out calls by hand.
 *
 * <p>A node's status has typed fields. Only a node that forms a cluster adds texts by name.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.placement;

import org.jspecify.annotations.NullMarked;
