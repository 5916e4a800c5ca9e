// SPDX-License-Identifier: Apache-2.0

/**
 * What belongs to the process, and what all groups of a node share: the directory and its lock, the
 * port and the connections to other replicas, threads, memory, the reserve of the disk, and the
 * private store. A group, see {@code io.kvorum.raft.internal.replica}, uses it and is not known
 * here.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.node;

import org.jspecify.annotations.NullMarked;
