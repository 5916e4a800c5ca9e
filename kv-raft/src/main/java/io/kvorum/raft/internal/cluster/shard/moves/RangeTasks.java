// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.cluster.shard.moves.RangeSizes.Slice;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable.Piece;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.TaskProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.List;

/**
 * The steps of moving and balancing that read the data of a group. Each runs on the group's leader,
 * see {@link LeaderTasks}, and its caller waits. Thread-safe.
 */
public final class RangeTasks {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final long PIECE_BYTES = 16 << 20;
  private static final int PIECE_KEYS = 50_000;

  private final String node;
  private final ShardDirectory shards;
  private final LeaderTasks leaders;

  /**
   * @param links to the first group of each node
   */
  public RangeTasks(String node, ShardDirectory shards, PeerLinks links) {
    this.node = node;
    this.shards = shards;
    this.leaders = new LeaderTasks(node, links, shards.scheduler(), this::carryOut);
  }

  /** Has this node take the tasks of other nodes. */
  public void register(Dispatcher dispatcher) {
    leaders.register(dispatcher);
  }

  /** The sizes within a range that the group holds; estimates if it is large. */
  List<Slice> measure(Shard group, KeyRange keys, Deadline deadline) {
    TaskProto.Builder task =
        TaskProto.newBuilder()
            .setMeasure(Protos.range(keys))
            .setTimeoutMillis(deadline.remainingMillis());
    return leaders.run(group, task).getEntriesList().stream()
        .map(slice -> new Slice(slice.getKey().toByteArray(), slice.getLargeLength()))
        .toList();
  }

  /** As many keys from the start of a range as one attempt should move. */
  KeyRange firstPiece(Shard from, KeyRange keys) {
    ResultProto behind =
        leaders.run(from, TaskProto.newBuilder().setFirstPiece(Protos.range(keys)));
    return behind.getEntriesCount() == 0
        ? keys
        : KeyRange.of(keys.start(), behind.getEntries(0).getKey().toByteArray());
  }

  /** Makes an attempt that the catalog has, see {@link RangeMigration#run}. */
  long migrate(Shard from, Piece piece) {
    return leaders.run(from, TaskProto.newBuilder().setMigrate(piece.number())).getTimestamp();
  }

  /** Deletes the {@link #leftovers} of a group. */
  void tidy(Shard group) {
    var _ = leaders.run(group, TaskProto.newBuilder().setTidy(true));
  }

  /**
   * A group's leftover keys: the ranges that it does not hold, and will not hold unless they come
   * back.
   */
  static List<KeyRange> leftovers(RouteTable table, Shard shard) {
    return shard.held().now().stream()
        .flatMap(held -> held.parts().stream())
        .filter(part ->
            part.state() == Holdings.State.GIVEN || part.state() == Holdings.State.RECEIVING)
        .flatMap(left -> table.parts(left.range()).stream())
        .filter(part -> !part.group().equals(shard.name()) && !table.isOnTheWay(part.keys()))
        .map(RouteTable.Part::keys)
        .toList();
  }

  // ---- on the leader -------------------------------------------------------------------------

  private ResultProto.Builder carryOut(TaskProto task) {
    RouteTable table = shards.catalog().requireNewest(shards.scheduler().deadline(TIMEOUT));
    if (!table.groups().contains(task.getGroup())) {
      throw new UnknownGroupException("group " + task.getGroup() + " has no routes");
    }
    Shard group = shards.get(task.getGroup());
    return switch (task.getKindCase()) {
      case MEASURE ->
          measureHere(
              group,
              Protos.range(task.getMeasure()),
              Dispatcher.deadline(task.getTimeoutMillis(), shards.scheduler()));
      case FIRST_PIECE -> firstPieceHere(group, Protos.range(task.getFirstPiece()));
      case MIGRATE -> migrateHere(table, task.getMigrate());
      case TIDY -> tidyHere(table, group);
      case KIND_NOT_SET ->
          throw new InvalidArgumentException(
              "node " + node + " does not support the requested sharding operation; upgrade it");
    };
  }

  private static ResultProto.Builder measureHere(Shard group, KeyRange keys, Deadline deadline) {
    long ts =
        Waiting.until(
            deadline,
            group.timestamps().find(ReadKeys.of(keys), ReadOptions.linearizable(), deadline),
            UnavailableException::new);
    RangeSizes sizes =
        new RangeSample(
                group.store(),
                group.access()::fileBytes,
                RangeSample.STRATA,
                RangeSample.SAMPLE_BYTES)
            .measure(keys, ts, deadline);
    ResultProto.Builder result = ResultProto.newBuilder();
    for (Slice slice : sizes.slices()) {
      result.addEntries(entry(slice.start()).setLargeLength(slice.bytes()));
    }
    return result;
  }

  private static ResultProto.Builder firstPieceHere(Shard from, KeyRange range) {
    long ts = RangeMigration.settle(from, from.scheduler().deadline(TIMEOUT));
    try (MvccCursor cursor = from.store().openCursor(range, ts, false)) {
      long bytes = 0;
      for (int keys = 0; cursor.next(); keys++) {
        if (keys > 0 && (keys == PIECE_KEYS || bytes >= PIECE_BYTES)) {
          return ResultProto.newBuilder().addEntries(entry(cursor.key()));
        }
        bytes += cursor.key().length + cursor.valueLength();
      }
    }
    return ResultProto.newBuilder();
  }

  private static EntryProto.Builder entry(byte[] key) {
    return EntryProto.newBuilder().setKey(Protos.bytes(key));
  }

  private ResultProto.Builder migrateHere(RouteTable table, long number) {
    Piece piece =
        table.pieces().stream()
            .filter(one -> one.number() == number)
            .findFirst()
            .orElseThrow(() ->
                new UnavailableException(
                    "this attempt to move the key range was superseded by a later one", null));
    return ResultProto.newBuilder()
        .setTimestamp(new RangeMigration(shards, table, piece).run(table.since(piece.keys())));
  }

  /*
   * Older reads still find these keys, so the deletes come after the moment in which the next group
   * took them. An attempt that has begun in the meantime has a higher number than this version of
   * the catalog, and then nothing is deleted.
   */
  private static ResultProto.Builder tidyHere(RouteTable table, Shard group) {
    for (KeyRange range : leftovers(table, group)) {
      RangeMigration.tidy(group, range, table.version(), table.since(range));
    }
    return ResultProto.newBuilder();
  }
}
