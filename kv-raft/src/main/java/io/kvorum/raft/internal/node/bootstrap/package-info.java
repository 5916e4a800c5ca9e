// SPDX-License-Identifier: Apache-2.0

/**
 * The resources of the process, which all groups of a node share: the directory and its lock, the
 * port and the connections to other replicas, threads, memory, the reserve of the disk, and the
 * private store. A group, see {@code io.kvorum.raft.internal.node.replica}, uses this package,
 * which does not know the group.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.node.bootstrap;

import org.jspecify.annotations.NullMarked;
