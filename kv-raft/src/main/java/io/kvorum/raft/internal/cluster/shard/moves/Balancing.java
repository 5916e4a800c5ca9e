// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.OneRange;
import io.kvorum.raft.internal.cluster.shard.moves.RangeSizes.Slice;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Spreads the keys over the groups. A key's weight is its share of all bytes and its share of the
 * latest writes. One thread, which waits.
 */
public final class Balancing {

  /** How much two groups may differ, as a fraction of the share that each should have. */
  private static final double TOLERANCE = 0.2;

  /** This few writes in a second are no load for which keys should move. */
  private static final double QUIET = 100;

  private final ShardDirectory shards;
  private final MigrationScheduler migrations;
  private final RangeTasks tasks;
  private final Deadline deadline;
  private final RecentWrites writes = new RecentWrites();
  private long allBytes;
  private double allWrites;

  public Balancing(
      ShardDirectory shards, MigrationScheduler migrations, RangeTasks tasks, Deadline deadline) {

    this.shards = shards;
    this.migrations = migrations;
    this.tasks = tasks;
    this.deadline = deadline;
  }

  /**
   * Balances as far as possible.
   *
   * @param ofLeaders the problems that the balancing of the leaders has left
   * @throws UnavailableException if the balancing is incomplete; the message says what is missing
   */
  public void run(List<String> ofLeaders) {
    List<String> problems = new ArrayList<>(ofLeaders);
    try {
      spreadKeys(shards.all().stream().filter(this::takesKeys).toList());
    } catch (KvException e) {
      problems.add(String.valueOf(e.getMessage()));
    }
    if (!problems.isEmpty()) {
      throw new UnavailableException(
          "balancing is incomplete: " + String.join("; ", problems), null);
    }
  }

  /* Every node has the first group. Once it was emptied, no keys go back there. */
  private boolean takesKeys(Shard shard) {
    return shard.leader().isPresent()
        && !(shard.name().equals(OneRange.FIRST) && held(shard).isEmpty());
  }

  /** The load of a group. */
  private static final class Load {
    final Shard shard;
    final long bytes;
    double weight;

    Load(Shard shard, long bytes) {
      this.shard = shard;
      this.bytes = bytes;
    }
  }

  /** Some keys of a group, up to the end of a range. */
  private record Tail(KeyRange keys, double weight) {}

  private void spreadKeys(List<Shard> groups) {
    groups.forEach(writes::add);
    List<Load> loads = new ArrayList<>();
    groups.forEach(shard -> loads.add(new Load(shard, bytes(shard))));
    allBytes = loads.stream().mapToLong(load -> load.bytes).sum();
    allWrites = groups.stream().mapToDouble(this::writes).sum();
    loads.forEach(load -> load.weight = weight(load.bytes, writes(load.shard)));
    double each = loads.stream().mapToDouble(load -> load.weight).sum() / loads.size();
    Comparator<Load> byWeight = Comparator.comparingDouble(load -> load.weight);
    for (int left = 2 * loads.size(); left > 0 && !loads.isEmpty(); left--) {
      Load most = Collections.max(loads, byWeight);
      Load least = Collections.min(loads, byWeight);
      if (most.weight - least.weight <= TOLERANCE * each) {
        return;
      }
      Tail moved = tail(most.shard, Math.min(most.weight - each, each - least.weight));
      if (moved == null) {
        loads.remove(most); // its keys can't be spread any further
      } else {
        migrations.move(moved.keys(), least.shard.name(), deadline);
        most.weight -= moved.weight();
        least.weight += moved.weight();
      }
    }
  }

  private double weight(long bytes, double written) {
    return (allBytes == 0 ? 0 : (double) bytes / allBytes) + written / Math.max(allWrites, QUIET);
  }

  private double writes(Shard shard) {
    return held(shard).stream().mapToDouble(writes::in).sum();
  }

  private long bytes(Shard shard) {
    return held(shard).stream()
        .flatMap(range -> tasks.measure(shard, range, deadline).stream())
        .mapToLong(Slice::bytes)
        .sum();
  }

  private List<KeyRange> held(Shard shard) {
    return shards.table().parts(KeyRange.all()).stream()
        .filter(part -> part.group().equals(shard.name()))
        .map(RouteTable.Part::keys)
        .toList();
  }

  /* A tail of about this weight, from the last range that has such a tail. */
  private @Nullable Tail tail(Shard shard, double wanted) {
    List<KeyRange> ranges = new ArrayList<>(held(shard));
    Collections.reverse(ranges);
    for (KeyRange range : ranges) {
      Tail tail = tail(shard, range, wanted);
      if (tail != null) {
        return tail;
      }
    }
    return null;
  }

  /* A key that weighs so much that the other group would have too much then stays. */
  private @Nullable Tail tail(Shard shard, KeyRange range, double wanted) {
    NavigableMap<byte[], Long> sizes = new TreeMap<>(Arrays::compareUnsigned);
    tasks.measure(shard, range, deadline).forEach(slice -> sizes.put(slice.start(), slice.bytes()));
    writes
        .keysIn(range)
        .forEach(key -> sizes.putIfAbsent(key, 0L)); // a slice may hold many hot keys
    Tail tail = null;
    for (Map.Entry<byte[], Long> size : sizes.descendingMap().entrySet()) {
      byte[] key = size.getKey();
      KeyRange upToNext = KeyRange.of(key, tail == null ? range.end() : tail.keys().start());
      double before = tail == null ? 0 : tail.weight();
      double more = weight(size.getValue(), writes.in(upToNext));
      if (before + more / 2 >= wanted) {
        return tail;
      }
      tail = new Tail(KeyRange.of(key, range.end()), before + more);
    }
    return tail == null ? null : new Tail(range, tail.weight()); // nothing is left before it
  }
}
