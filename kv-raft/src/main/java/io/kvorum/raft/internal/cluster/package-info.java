// SPDX-License-Identifier: Apache-2.0

/**
 * The control plane of a node.
 *
 * <ul>
 *   <li>{@code ClusterMonitor} reports this node's status, and polls that of the others.
 *   <li>{@code ClusterView} is the result of one poll. Every decision rests on one view.
 *   <li>{@code Reconciler} starts and deletes this node's replicas, and sends steps to the leaders
 *       of groups, in rounds.
 *   <li>{@code ReplicaCalls} and {@code LeaderCalls} carry out calls by hand. The rounds use them
 *       too.
 *   <li>{@code Planner} finds the steps of placement, in the leader of the first group.
 *   <li>{@code PlacementControl} stores the operator's decisions in the catalog.
 * </ul>
 */
@NullMarked
package io.kvorum.raft.internal.cluster;

import org.jspecify.annotations.NullMarked;
