// SPDX-License-Identifier: Apache-2.0
/**
 * Access to the data and the diagnosis of a cluster from a process that runs no node. {@code
 * KvorumClient} and the {@code kv} command use it.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.admin;

import org.jspecify.annotations.NullMarked;
