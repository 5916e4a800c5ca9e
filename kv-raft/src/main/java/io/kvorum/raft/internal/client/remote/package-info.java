// SPDX-License-Identifier: Apache-2.0
/**
 * A group over the network: for a node that has no replica of it, and for a process that runs no
 * node. It needs no store and no directory. Writes go to the leader under a session of the client.
 * A read asks one member, the leader if it is known, which finds the timestamp and reads in one
 * round trip. When a member fails, the next member is asked.
 */
@NullMarked
package io.kvorum.raft.internal.client.remote;

import org.jspecify.annotations.NullMarked;
