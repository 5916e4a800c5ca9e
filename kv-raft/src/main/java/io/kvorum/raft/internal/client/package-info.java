// SPDX-License-Identifier: Apache-2.0

/**
 * {@code ReplicatedKv} on one group: reads, writes, transactions, large values, and the outcome of
 * a write in doubt.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.client;

import org.jspecify.annotations.NullMarked;
