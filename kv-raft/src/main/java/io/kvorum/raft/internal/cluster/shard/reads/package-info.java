// SPDX-License-Identifier: Apache-2.0
/** Finds the timestamps of reads, watches and backups in a store of several groups. */
@NullMarked
package io.kvorum.raft.internal.cluster.shard.reads;

import org.jspecify.annotations.NullMarked;
