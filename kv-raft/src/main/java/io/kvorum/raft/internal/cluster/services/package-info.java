// SPDX-License-Identifier: Apache-2.0
/**
 * Builds sharding, placement and backups on a {@link io.kvorum.raft.internal.node.Node}, and
 * carries out the calls of the public classes that need several of them.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.services;

import org.jspecify.annotations.NullMarked;
