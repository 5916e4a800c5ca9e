// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

/**
 * What the catalog knows of its groups beside their keys, from feature level 3 on. Immutable.
 *
 * @param spreadAt up to this timestamp the first group was a store of its own, and has all commits;
 *     0: it has no routes
 */
record GroupNotes(long spreadAt) {

  static final GroupNotes NONE = new GroupNotes(0);
}
