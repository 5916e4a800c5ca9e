// SPDX-License-Identifier: Apache-2.0
/**
 * Finds the timestamps of reads, watches and backups in a store of several groups.
 *
 * <p>A read resolves only the locks on its own keys. {@code Snapshots} explains its rounds.
 *
 * <p>A log that follows another log goes to exactly that timestamp, not to its leader's clock.
 * Otherwise quiet groups would overtake each other at each read. The log follows however far ahead
 * the timestamp is, if a node has seen the timestamp in a group; a client has to ask a member for
 * that.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.reads;

import org.jspecify.annotations.NullMarked;
