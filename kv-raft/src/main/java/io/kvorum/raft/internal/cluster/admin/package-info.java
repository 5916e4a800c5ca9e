// SPDX-License-Identifier: Apache-2.0
/**
 * Access to the data, members and routes of a cluster from a process that runs no node. {@code
 * KvorumClient} and the {@code kv} command use it.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.admin;

import org.jspecify.annotations.NullMarked;
