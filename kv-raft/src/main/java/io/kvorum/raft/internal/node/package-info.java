// SPDX-License-Identifier: Apache-2.0
/**
 * A running node and the replicas that it hosts. This package starts, lists and ends replicas. It
 * decides nothing about them: sharding, placement and backups are built on it from outside.
 */
@NullMarked
package io.kvorum.raft.internal.node;

import org.jspecify.annotations.NullMarked;
