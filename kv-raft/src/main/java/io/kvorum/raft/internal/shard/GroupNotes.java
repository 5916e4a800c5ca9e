// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import java.util.Set;
import java.util.HashSet;

/**
 * What the catalog knows of its groups beside their keys, from feature level 3 on. Immutable.
 *
 * @param spreadAt up to this timestamp the first group was a store of its own, and has all commits;
 *     0: it has no routes
 * @param retired the groups that are gone for good
 */
record GroupNotes(long spreadAt, Set<String> retired) {

  static final GroupNotes NONE = new GroupNotes(0, Set.of());

  GroupNotes {
    retired = Set.copyOf(retired);
  }

  GroupNotes spread(long ts) {
    return new GroupNotes(ts, retired);
  }

  GroupNotes retiring(String group) {
    Set<String> more = new HashSet<>(retired);
    more.add(group);
    return new GroupNotes(spreadAt, more);
  }
}
