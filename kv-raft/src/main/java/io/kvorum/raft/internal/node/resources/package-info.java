// SPDX-License-Identifier: Apache-2.0
/**
 * The settings of a node, and the resources that its groups share: the data directory and its lock,
 * the port and the connections to other nodes, threads, memory, the disk reserve and the node-local
 * store. Replicas use this package; it does not know them.
 */
@NullMarked
package io.kvorum.raft.internal.node.resources;

import org.jspecify.annotations.NullMarked;
