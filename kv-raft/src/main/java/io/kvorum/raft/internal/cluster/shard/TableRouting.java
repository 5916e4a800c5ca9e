// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.internal.client.Routing;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.txn.KeySet;
import io.kvorum.raft.internal.client.txn.TransactionBackend;
import io.kvorum.raft.internal.cluster.shard.reads.Snapshots;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The routes of one version of the catalog. */
record TableRouting(Shards shards, RouteTable table) implements Routing {

  @Override
  public Shard targetOf(byte[] key) {
    return shards.get(table.routes().groupOf(key));
  }

  /* A write without keys goes to any group, which refuses it. */
  @Override
  public @Nullable Target soleTarget(List<Mutation> mutations) {
    Preconditions.notNull(mutations, "mutations");
    String sole = null;
    boolean areSeveral = false;
    for (Mutation mutation : mutations) {
      Preconditions.notNull(mutation, "mutation");
      Preconditions.notNull(mutation.key(), "key");
      String group = table.routes().groupOf(mutation.key());
      areSeveral |= sole != null && !sole.equals(group);
      sole = group;
    }
    return areSeveral ? null : sole == null ? targetOf(new byte[0]) : shards.get(sole);
  }

  @Override
  public List<String> groupsOf(KeyRange range) {
    return table.routes().parts(range).stream().map(Routes.Part::group).toList();
  }

  @Override
  public GroupWrites writesOf(String group) {
    return shards.get(group).writes();
  }

  @Override
  public GroupReads readsOf(byte[] key, ReadOptions options) {
    return options instanceof ReadOptions.At at && !table.isUnchangedSince(at.timestamp())
        ? pieces(KeyRange.only(key), options).get(0).reads()
        : targetOf(key).reads();
  }

  @Override
  public List<Piece> pieces(KeyRange range, ReadOptions options) {
    List<RouteTable.Part> parts =
        options instanceof ReadOptions.At at
            ? table.parts(range, at.timestamp())
            : table.parts(range);
    return parts.stream().map(this::piece).toList();
  }

  private Piece piece(RouteTable.Part part) {
    Shard shard = shards.get(part.group());
    return new Piece(part.keys(), shard, part.isFormer() ? shard.past() : shard.reads());
  }

  @Override
  public CompletableFuture<Long> timestampOf(
      List<KeyRange> ranges, ReadOptions options, Deadline deadline) {
    KeySet keys = KeySet.of(ranges);
    if (keys.isEmpty()) {
      throw new InvalidArgumentException(
          "cannot choose a read timestamp: the given key ranges are empty");
    }
    return shards.snapshots().ofAll(table, keys, options, deadline);
  }

  @Override
  public ToLongFunction<byte[]> snapshotOf(
      List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    Map<String, Long> timestamps =
        Waiting.until(
            deadline,
            shards.snapshots().ofEach(table, KeySet.of(keys), options, deadline),
            UnavailableException::new);
    return key -> Snapshots.of(timestamps, table.routes().groupOf(key));
  }

  @Override
  public TransactionBackend<?, ?> backend() {
    return shards.backend();
  }
}
