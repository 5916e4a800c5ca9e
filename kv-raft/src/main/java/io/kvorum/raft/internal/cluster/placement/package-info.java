// SPDX-License-Identifier: Apache-2.0
/**
 * Decides where replicas belong. Nothing here asks a node: {@link
 * io.kvorum.raft.internal.cluster.placement.PlacementPlan} turns the observed state into the next
 * steps.
 *
 * <p>The first group replicates the catalog of placement as a state record beside the routes, from
 * feature level 3 on. Its content is a {@code PlacementProto} of {@code node.proto}.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.placement;

import org.jspecify.annotations.NullMarked;
