// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/*
 * Implementation notes. A group decides only transactions of its own keys, and gives no key away
 * while one is prepared. So once it holds no keys, every transaction that it has decided was
 * prepared in the other groups before. If none of these groups has such a part any more, nothing
 * depends on the group, and it need not answer itself. The catalog is replaced only if it is still
 * the version in which the group was empty.
 */

/** Takes a group that holds no keys out of the store, for good. One thread, which waits. */
public final class Retirement {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ShardDirectory shards;
  private final String group;
  private final Deadline deadline;

  public Retirement(ShardDirectory shards, String group, Deadline deadline) {
    this.shards = shards;
    this.group = group;
    this.deadline = deadline;
  }

  /** See {@link io.kvorum.raft.KvGroups#retire}. */
  public void run() {
    while (true) {
      RouteTable table = shards.catalog().awaitNewest(deadline).orElseThrow(this::withoutRoutes);
      if (table.isRetired(group)) {
        return;
      }
      checkEmpty(table);
      Optional<String> obstacle = obstacle(table);
      if (obstacle.isEmpty()) {
        RouteTable _ =
            shards
                .catalog()
                .change(
                    now ->
                        now.version() == table.version()
                            ? now.noting(now.notes().retiring(group))
                            : now,
                    deadline);
      } else if (deadline.remainingNanos() <= 2 * POLL_NANOS) {
        throw new UnavailableException(
            "group "
                + group
                + " cannot be retired: "
                + obstacle.get()
                + "; if the group has lost its majority, recover or restore it first",
            null);
      } else {
        shards.scheduler().pause(POLL_NANOS, "while retiring a group");
      }
    }
  }

  private InvalidArgumentException withoutRoutes() {
    return new InvalidArgumentException(
        "group "
            + group
            + " has no routes, so it cannot be retired; call groups().remove on each of its"
            + " members instead");
  }

  private void checkEmpty(RouteTable table) {
    if (!table.groups().contains(group)) {
      throw withoutRoutes();
    } else if (table.routes().groups().contains(group)) {
      throw new InvalidArgumentException(
          "group "
              + group
              + " still has a range of keys, so it cannot be retired; move all its ranges to"
              + " other groups");
    } else if (table.wanted().stream().anyMatch(wish -> table.nameOf(wish.to()).equals(group))) {
      throw new InvalidArgumentException(
          "keys are moving to group "
              + group
              + ", so it cannot be retired; to cancel the move, move the keys back to their"
              + " current group");
    }
  }

  private Optional<String> obstacle(RouteTable table) {
    if (table.pieces().stream().anyMatch(piece -> table.nameOf(piece.to()).equals(group))) {
      return Optional.of("it may have received keys in an interrupted move");
    }
    long number = shards.get(group).number();
    for (String other : table.routes().groups()) {
      Shard shard = shards.get(other);
      var _ = RangeMigration.settle(shard, deadline);
      if (StateReads.prepared(shard.access().store(deadline)).stream()
          .anyMatch(id -> id.high() == number)) {
        return Optional.of("it coordinates a transaction that is still prepared in group " + other);
      }
    }
    return Optional.empty();
  }

  /** The refusal of the name of a retired group. */
  public static InvalidArgumentException nameIsTaken(String group) {
    return new InvalidArgumentException(
        "group " + group + " was retired, and its name cannot be reused; choose another name");
  }
}
