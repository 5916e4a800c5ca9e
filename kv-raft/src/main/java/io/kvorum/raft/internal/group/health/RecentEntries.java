// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.observe.EntryTimes;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The times of the last entries that a replica has applied as the leader. For any thread, without a
 * lock: the times are immutable, and a race at worst loses one of them.
 */
public final class RecentEntries {

  private static final int KEPT = 64;

  private final @Nullable EntryTimes[] ring = new EntryTimes[KEPT];
  private int next;

  RecentEntries() {}

  void add(EntryTimes entry) {
    int slot = next;
    ring[slot] = entry;
    next = (slot + 1) % KEPT;
  }

  /** In no order. */
  public List<EntryTimes> all() {
    return Arrays.stream(ring).filter(Objects::nonNull).toList();
  }
}
