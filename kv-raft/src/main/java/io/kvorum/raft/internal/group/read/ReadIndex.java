// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

/**
 * The log index whose state a read must see.
 *
 * @param term of the leader that has named it
 */
public record ReadIndex(long term, long index) {}
