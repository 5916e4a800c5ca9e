// SPDX-License-Identifier: Apache-2.0

/**
 * One replica of one Raft group: its store and log, submission, reads, watches and maintenance. The
 * shared resources are in {@code io.kvorum.raft.internal.node.resources}.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.node.replica;

import org.jspecify.annotations.NullMarked;
