// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The catalog's facts about its groups, besides their keys, from feature level 3 on. Immutable.
 *
 * @param shardedAt up to this timestamp the first group was a store of its own, and has all
 *     commits; 0: it has no routes
 * @param retired the groups that are gone for good
 * @param forks when the newest history began, of each group that was recovered or restored alone
 */
public record GroupNotes(long shardedAt, Set<String> retired, Map<String, Long> forks) {

  public static final GroupNotes NONE = new GroupNotes(0, Set.of(), Map.of());

  public GroupNotes {
    retired = Set.copyOf(retired);
    forks = Map.copyOf(forks);
  }

  public GroupNotes sharded(long ts) {
    return new GroupNotes(ts, retired, forks);
  }

  public GroupNotes retiring(String group) {
    Set<String> more = new HashSet<>(retired);
    more.add(group);
    return new GroupNotes(shardedAt, more, forks);
  }

  /** When a group's newest history began; 0 for a group that has no fork. */
  public long forkedAt(String group) {
    return forks.getOrDefault(group, 0L);
  }

  GroupNotes forked(String group, long beginTs) {
    Map<String, Long> more = new HashMap<>(forks);
    more.put(group, beginTs);
    return new GroupNotes(shardedAt, retired, more);
  }
}
