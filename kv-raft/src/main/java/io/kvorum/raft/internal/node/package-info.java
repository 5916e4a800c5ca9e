// SPDX-License-Identifier: Apache-2.0
/**
 * A running node and the replicas that it hosts. This package starts, lists and ends replicas. It
 * decides nothing about them: sharding, placement and backups are built on it from outside.
 *
 * <p>{@code Node} owns the port and the first group's replica. Its registry, {@code Replicas},
 * alone starts and ends the replicas of additional groups. {@code BareNodeTest} runs a node without
 * its extension, and checks that no class of the extension is loaded.
 *
 * <p>Only the log of an additional group says who its members are. {@code ClusterMonitor} asks all
 * nodes for their groups when a node starts, adds a group, or is removed.
 *
 * <h2>Life of a start</h2>
 *
 * <p>{@code NodeLifecycle} takes these steps in order:
 *
 * <ol>
 *   <li>{@code StartPlan}, in {@code node.startup}, finds the members: in the settings, in the log,
 *       or at a node that answers or calls. It decides whether the node resumes, joins or founds a
 *       group. The result is a {@code GroupSettings}; all groups share the {@code NodeSettings}.
 *   <li>{@code NodeContext}, in {@code node.resources}, locks the directory and opens the resources
 *       that all groups share.
 *   <li>{@code Node} opens the port and the first {@code Replica}. It then builds the extension
 *       that its caller has passed.
 *   <li>{@code Node.start} starts that replica, the additional groups and the background work.
 * </ol>
 *
 * <p>If a step fails, {@code Closer} closes everything that was opened.
 */
@NullMarked
package io.kvorum.raft.internal.node;

import org.jspecify.annotations.NullMarked;
