// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.TryLaterException;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fits a group that was recovered or restored alone into its store. The catalog notes when its new
 * history began, so that every node can tell a replica of the old history. Thread-safe.
 */
public final class GroupForks {

  private static final Logger LOG = LoggerFactory.getLogger(GroupForks.class);

  private final Catalog catalog;
  private final StoreReader first;
  private final Duration timeout;
  private final Ticker ticker;

  public GroupForks(Catalog catalog, StoreReader first, Duration timeout, Ticker ticker) {
    this.catalog = catalog;
    this.first = first;
    this.timeout = timeout;
    this.ticker = ticker;
  }

  /** When the newest fork of a group began; 0: it has none. Asks no other node. */
  public long forkedAt(String group) {
    return catalog.known().map(table -> table.notes().forkedAt(group)).orElse(0L);
  }

  /** Whether a replica is of an earlier history than its group. Asks no other node. */
  public boolean isOutdated(String group, Lineage replica) {
    long forkedAt = forkedAt(group);
    return !replica.histories().isEmpty()
        && replica.histories().stream().allMatch(history -> history.beginTs() < forkedAt);
  }

  /** Notes the history of a replica, if it is a new fork of a group with routes. To be repeated. */
  public void note(String group, Lineage replica) {
    // A restore or recovery of the whole cluster has left no old replica in it.
    long ofCluster =
        Lineage.of(first).current().map(Lineage.History::beginTs).orElse(Long.MAX_VALUE);
    long beginTs =
        replica.current().filter(Lineage.History::isFork).map(Lineage.History::beginTs).orElse(0L);
    Predicate<RouteTable> lacks =
        table -> table.groups().contains(group) && table.notes().forkedAt(group) < beginTs;
    if (beginTs > ofCluster && catalog.known().filter(lacks).isPresent()) {
      try {
        RouteTable _ =
            catalog.change(
                now -> lacks.test(now) ? now.noting(now.notes().forked(group, beginTs)) : now,
                ticker.deadline(timeout));
      } catch (TryLaterException | OutcomeUnknownException e) {
        LOG.info(
            "could not update the catalog after the recovery or restore of group {};"
                + " will retry: {}",
            group,
            e.getMessage());
      }
    }
  }

  /**
   * Checks a restored store against the routes. The end of a move that is under way is found out as
   * after any other failure.
   *
   * @throws InvalidArgumentException unless it holds just the ranges that the routes give to the
   *     group
   */
  public void checkRanges(String group, StoreReader restored) {
    RouteTable table = catalog.requireNewest(ticker.deadline(timeout));
    Holdings held =
        StateReads.held(restored)
            .holdings()
            .orElseThrow(() -> otherRanges(group, "it has no routes"));
    for (RouteTable.Part part : table.parts(KeyRange.all())) {
      List<KeyRange> settled = List.of(part.keys());
      for (RouteTable.Piece piece : table.pieces()) {
        settled =
            settled.stream()
                .flatMap(keys -> RouteTable.without(keys, piece.keys()).stream())
                .toList();
      }
      for (KeyRange keys : settled) {
        boolean fits =
            part.group().equals(group)
                ? table.since(keys) <= restored.lastCommitTs() // else they were away meanwhile
                    && held.isNewest(keys)
                    && held.within(keys).stream()
                        .allMatch(own -> own.state() == Holdings.State.HELD)
                : held.within(keys).stream().noneMatch(own -> held.isNewest(own.range()));
        if (!fits) {
          throw otherRanges(group, "keys in " + keys + " have moved since the backup");
        }
      }
    }
  }

  /**
   * Checks a restored store against a replica of the lost group.
   *
   * @throws InvalidArgumentException if the two were not founded as one group
   */
  public static void checkOrigin(String group, Lineage restored, Lineage replica) {
    if (!restored.histories().isEmpty()
        && !replica.histories().isEmpty()
        && !restored.histories().get(0).id().equals(replica.histories().get(0).id())) {
      throw new InvalidArgumentException(
          "the backup does not belong to group " + group + " of this store; nothing was changed");
    }
  }

  private static InvalidArgumentException otherRanges(String group, String why) {
    return new InvalidArgumentException(
        "cannot restore the backup: its key ranges do not match the current routes of group "
            + group
            + ": "
            + why
            + "; use a newer backup of this group, or restore the whole store");
  }
}
