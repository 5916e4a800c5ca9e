// SPDX-License-Identifier: Apache-2.0
/**
 * Reads and writes of one group. A {@link io.kvorum.raft.internal.client.group.GroupClient} reaches
 * the group through a replica of this node, or over the network. Transactions and routing are built
 * on it.
 */
@NullMarked
package io.kvorum.raft.internal.client.group;

import org.jspecify.annotations.NullMarked;
