// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.tools.StoredRoutes;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Sentences about the keys that a read of one group leaves out. */
final class Omissions {

  private Omissions() {}

  /** Whether the group is part of a sharded store, and does not hold the whole range. */
  static boolean lacksKeys(StoreReader group, KeyRange range) {
    return StateReads.held(group).holdings().filter(held -> !held.isNewest(range)).isPresent();
  }

  /** About the other groups of a sharded store. */
  static List<String> ofRouted(StoreReader group, KeyRange range) {
    if (lacksKeys(group, range)) {
      return List.of("other groups hold some of these keys, which are missing or outdated here");
    }
    List<String> others = StoredRoutes.groupsWithKeys(group);
    return others.isEmpty() || StateReads.held(group).holdings().isPresent()
        ? List.of()
        : List.of(
            "the groups " + others + " are not read; for their keys use --at HOST:PORT --sharded");
  }

  /** About those additional groups of a node that have no routes in its first group. */
  static List<String> ofUnrouted(StoreReader first, Collection<String> additional) {
    Set<String> own = new TreeSet<>(additional);
    StoredRoutes.groupsWithKeys(first).forEach(own::remove);
    return own.isEmpty()
        ? List.of()
        : List.of(
            "the groups "
                + own
                + " have no routes and are not read; for their keys use --at HOST:PORT --group NAME");
  }
}
