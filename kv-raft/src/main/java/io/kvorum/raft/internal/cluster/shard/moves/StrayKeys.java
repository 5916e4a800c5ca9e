// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.raft.internal.cluster.shard.routes.OwnedRanges;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Finds keys that were written to a group alone and lie outside its routes. The store of all groups
 * would hide them, and a move of their range to that group would delete them.
 */
public final class StrayKeys {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private StrayKeys() {}

  /** Refuses first routes that give a key of this group to another group. */
  public static void checkRoutes(Shard shard, Routes routes, Deadline deadline) {
    for (Routes.Part part : routes.parts(KeyRange.all())) {
      if (!part.group().equals(shard.name())) {
        refuseAny(
            shard,
            part.range(),
            "The new routes were refused because they assign this key to group "
                + part.group()
                + "; delete the key, or route it to its current group and move it afterwards",
            deadline);
      }
    }
  }

  /** Refuses a move that would delete a key of the target. */
  static void checkMove(Shard target, KeyRange keys, Deadline deadline) {
    refuseAny(
        target,
        keys,
        "The move was refused because it would delete this key; move the range to another group."
            + " You can still read the key directly from its group",
        deadline);
  }

  private static void refuseAny(Shard shard, KeyRange keys, String harm, Deadline deadline) {
    StoreReader store = shard.access().store(deadline);
    while (true) {
      long stamp = OwnedRanges.stamp(store);
      Optional<byte[]> stray = first(shard, keys, deadline);
      if (stray.isEmpty()) {
        return;
      }
      if (OwnedRanges.stamp(store) == stamp) { // else it may be a key of a move that is under way
        throw new InvalidArgumentException(
            "group "
                + shard.name()
                + " has the key "
                + KeyText.of(stray.get())
                + ", which was written directly to the group, bypassing the routes. "
                + harm);
      }
      if (deadline.hasPassed()) {
        throw new UnavailableException(
            "cannot check the keys of group "
                + shard.name()
                + " because other key ranges are being moved; try again",
            null);
      }
      shard.scheduler().pause(PAUSE_NANOS, "while moving keys");
    }
  }

  /* The first key of the range that the holdings of the group do not account for. */
  private static Optional<byte[]> first(Shard shard, KeyRange keys, Deadline deadline) {
    long ts = RangeMigration.settle(shard, deadline);
    StoreReader store = shard.access().store(deadline);
    List<KeyRange> gaps = List.of(keys);
    for (Holdings.Part part :
        shard.held().now(store).map(held -> held.within(keys)).orElse(List.of())) {
      gaps = gaps.stream().flatMap(gap -> RouteTable.without(gap, part.range()).stream()).toList();
    }
    return gaps.stream()
        .flatMap(gap -> store.scanAt(gap, 1, ts).stream())
        .map(KeyValue::key)
        .findFirst();
  }
}
