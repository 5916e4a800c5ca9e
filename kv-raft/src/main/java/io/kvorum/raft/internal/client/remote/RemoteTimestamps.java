// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.RangeProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto.Scope;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Has a member of a remote group find read timestamps.
 *
 * @param before is called before each read
 */
record RemoteTimestamps(Failover members, Scope scope, BiConsumer<ReadOptions, Deadline> before)
    implements TimestampSource {

  /** Longer ranges are not sent: such a read waits for the locks on all keys of the group. */
  private static final int MAX_BYTES = 1 << 20;

  /** Begins a read. */
  ReadProto.Builder read(ReadOptions options, Deadline deadline) {
    before.accept(options, deadline);
    return Protos.read(options).setScope(scope);
  }

  @Override
  public CompletableFuture<Long> find(ReadOptions options, Deadline deadline) {
    return ask(read(options, deadline), deadline);
  }

  @Override
  public CompletableFuture<Long> find(byte[] key, ReadOptions options, Deadline deadline) {
    return findOnly(KeyRange.only(key), options, deadline);
  }

  @Override
  public CompletableFuture<Long> findOnly(KeyRange keys, ReadOptions options, Deadline deadline) {
    return ask(read(options, deadline).setKeys(Protos.range(keys)).setKeysOnly(true), deadline);
  }

  @Override
  public CompletableFuture<Long> find(KeyRange keys, ReadOptions options, Deadline deadline) {
    return ask(read(options, deadline).setKeys(Protos.range(keys)), deadline);
  }

  @Override
  public CompletableFuture<Long> find(List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    ReadProto.Builder read = read(options, deadline);
    List<RangeProto> ranges = keys.stream().map(Protos::range).toList();
    if (ranges.stream().mapToLong(RangeProto::getSerializedSize).sum() <= MAX_BYTES) {
      read.addAllRanges(ranges);
    }
    return ask(read, deadline);
  }

  /* A moment of all shards is no timestamp of the group that reports it. */
  private CompletableFuture<Long> ask(ReadProto.Builder read, Deadline deadline) {
    return members
        .read(CallProto.Builder::setTimestamp, read, deadline)
        .thenApply(response -> response.result().getTimestamp())
        .thenApply(ts -> scope == Scope.ALL_SHARDS ? ts : (Long) members.reached(ts));
  }
}
