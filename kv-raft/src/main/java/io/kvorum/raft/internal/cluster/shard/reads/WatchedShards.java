// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.group.read.ForkCheck;
import io.kvorum.raft.internal.group.watch.ChangeWait;
import io.kvorum.raft.internal.group.watch.IdleWait;
import io.kvorum.raft.internal.group.watch.WatchedGroups;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The groups in which one watch reads. When a part of the watched range moves to another group,
 * nothing is read beyond that moment until the new group is known.
 */
public final class WatchedShards implements WatchedGroups {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final ShardDirectory shards;
  private final KeyRange range;
  private final ResolvedTimestamp resolved;
  private final Map<String, LongSupplier> quietTo = new HashMap<>(); // by group, of its last wait
  private final IdleWait idle = new IdleWait();
  private final WaitingWatches.Place place;
  private RouteTable routes; // by which the watched groups were chosen
  private List<Shard> watched = List.of();
  private List<Long> stamps = List.of();
  private long checkedVersion; // of the routes that the groups had at these stamps; 0: none
  private long movedAt; // when keys of the range last came to a group

  public WatchedShards(
      ShardDirectory shards, TimestampPush pushes, WaitingWatches watches, KeyRange range) {
    this.shards = shards;
    this.range = range;
    this.resolved = new ResolvedTimestamp(pushes, shards.scheduler());
    this.place = watches.new Place(range);
    this.routes = shards.table();
  }

  @Override
  public List<Share> after(long ts) {
    RouteTable table = shards.table();
    List<Shard> writers = new ArrayList<>();
    List<Share> shares = new ArrayList<>();
    table
        .writersAfter(range, ts)
        .forEach((group, afterTs) -> {
          Shard shard = shards.get(group);
          writers.add(shard);
          shares.add(
              new Share(
                  group,
                  shard.access().commits(),
                  skip(group, afterTs),
                  shard::lastCommitTs,
                  read -> resolved.quietTo(group, read)));
        });
    // Each check may cost a message. If the groups have changed since the last check, areComplete
    // tells.
    boolean isKnown =
        checkedVersion != 0 && table.version() == checkedVersion && writers.equals(watched);
    if (!isKnown) {
      stamps = stampsOf(writers); // before reading their ranges
      isKnown = table.parts(range).stream().allMatch(part -> isHeld(table, part));
    }
    checkedVersion = isKnown ? table.version() : 0;
    routes = table;
    watched = isKnown ? writers : List.of();
    movedAt = table.isUnchangedSince(ts) ? 0 : table.since(range);
    if (!isKnown) {
      var _ = shards.catalog().newest(shards.scheduler().deadline(TIMEOUT));
    }
    return isKnown ? shares : List.of();
  }

  /* An idle watch stands still, and its position may be compacted by now. */
  private long skip(String group, long afterTs) {
    return Math.max(afterTs, quietTo.getOrDefault(group, () -> 0).getAsLong());
  }

  /* Whether the group itself says that it holds the part, and for as long as the table says. If
   * not, the table is outdated, or the group has lost the keys' arrival, and then the watch fails. */
  private boolean isHeld(RouteTable table, RouteTable.Part part) {
    Shard shard = shards.get(part.group());
    long since = table.since(part.keys());
    if (shard.held().areReadable(part.keys(), Math.max(since, shard.store().minRetainedTs()))) {
      return true;
    } else if (table.notes().forkedAt(part.group()) > since) {
      new ForkCheck(shard.store()).check(since);
    }
    return false;
  }

  private static List<Long> stampsOf(List<Shard> groups) {
    return groups.stream().map(shard -> shard.held().stamp()).toList();
  }

  @Override
  public boolean anyHasCommitAt(long ts) {
    UnavailableException silence = null;
    for (Shard shard : shards.all()) {
      try {
        if (shard.access().timestamps().awaitNewest(shards.scheduler().deadline(TIMEOUT)) >= ts) {
          CommitEvent first =
              shard.access().commits().open(KeyRange.all(), ts - 1, 0, shard::lastCommitTs).next(1);
          if (first != null && first.commitTs() == ts) {
            return true;
          }
        }
      } catch (ReadTimestampCompactedException forgotten) {
        // another group may have the commit
      } catch (UnavailableException e) {
        silence = e;
      }
    }
    if (silence != null) {
      throw silence;
    }
    return false;
  }

  @Override
  public boolean areComplete() {
    boolean areSame = !watched.isEmpty() && stampsOf(watched).equals(stamps);
    checkedVersion = areSame ? checkedVersion : 0;
    return areSame;
  }

  @Override
  public CompletableFuture<Long> whenMore(
      long position, Map<String, Long> read, long untilProgress) {
    if (watched.isEmpty()) {
      return whenReached(position + 1);
    } else if (watched.size() == 1) {
      Shard only = watched.get(0);
      return idle.whenMore(
          () -> {
            ChangeWait wait = awaitChange(only, readTo(only, position, read));
            place.note(wait.woken(), routes, watched);
            return wait;
          },
          position,
          untilProgress);
    } else if (movedAt > position) { // the former group is left behind
      return whenReached(movedAt);
    } else if (untilProgress == 0
        && watched.stream().anyMatch(shard -> hasPassed(shard, position))) {
      return whenReached(position + 1);
    }
    List<CompletableFuture<Long>> each = new ArrayList<>();
    for (Shard shard : watched) {
      long afterTs = readTo(shard, position, read);
      each.add(
          untilProgress == 0 // any commit may be progress
              ? shard.access().awaitTimestamp(afterTs + 1)
              : awaitChange(shard, afterTs).woken());
    }
    CompletableFuture<Long> any =
        CompletableFuture.anyOf(each.toArray(CompletableFuture<?>[]::new))
            .thenApply(first -> position);
    Future<?> alarm =
        untilProgress == 0 || untilProgress == Long.MAX_VALUE
            ? null
            : shards.scheduler().after(untilProgress, () -> any.complete(position));
    CompletableFuture<Long> _ =
        any.whenComplete((value, error) -> {
          each.forEach(one -> one.cancel(false));
          if (alarm != null) {
            alarm.cancel(false);
          }
        });
    place.note(any, routes, watched);
    return any;
  }

  private long readTo(Shard shard, long position, Map<String, Long> read) {
    return skip(shard.name(), Math.max(position, read.getOrDefault(shard.name(), 0L)));
  }

  private ChangeWait awaitChange(Shard shard, long afterTs) {
    ChangeWait wait = shard.access().awaitChange(range, afterTs);
    quietTo.put(shard.name(), wait.quietTo());
    return wait;
  }

  @Override
  public long idleTo() {
    return idle.idleTo();
  }

  @Override
  public void close() {
    idle.close();
    place.close();
  }

  /* Time that only passes is no progress, or idle groups would overtake each other for ever. */
  private static boolean hasPassed(Shard shard, long position) {
    StoreReader store = shard.store();
    return shard.lastCommitTs() > position
        && (!RecordedCommit.above(store, position, 1).commits().isEmpty()
            || store.minRetainedTs() > position);
  }

  @Override
  public CompletableFuture<Long> whenReached(long ts) {
    if (!watched.isEmpty()) {
      CompletableFuture<Long> reached = resolved.whenReached(watched, ts);
      place.note(reached, routes, watched);
      return reached;
    }
    CompletableFuture<Long> pause = new CompletableFuture<>();
    shards.scheduler().later(PAUSE_NANOS, () -> pause.complete(ts));
    return pause;
  }
}
