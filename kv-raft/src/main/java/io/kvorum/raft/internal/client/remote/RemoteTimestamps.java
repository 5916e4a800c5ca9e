// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.ReadOptions;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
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
  public CompletableFuture<Long> find(ReadKeys keys, ReadOptions options, Deadline deadline) {
    return ask(naming(keys, read(options, deadline)), deadline);
  }

  @Override
  public CompletableFuture<NarrowTimestamp> findNarrow(
      ReadKeys keys, ReadOptions options, Deadline deadline) {
    ReadProto.Builder read = naming(keys, read(options, deadline));
    return ask(read.setKeysOnly(read.hasKeys()), deadline)
        .thenApply(ts -> NarrowTimestamp.of(ts, () -> find(ReadKeys.all(), options, deadline)));
  }

  private static ReadProto.Builder naming(ReadKeys keys, ReadProto.Builder read) {
    List<RangeProto> ranges = keys.ranges().stream().map(Protos::range).toList();
    if (ranges.size() == 1 && !(keys instanceof ReadKeys.Ranges)) {
      return read.setKeys(ranges.get(0));
    }
    boolean isTooLong = ranges.stream().mapToLong(RangeProto::getSerializedSize).sum() > MAX_BYTES;
    return isTooLong || keys.equals(ReadKeys.all()) ? read : read.addAllRanges(ranges);
  }

  /* A moment of all shards is no timestamp of the group that reports it. */
  private CompletableFuture<Long> ask(ReadProto.Builder read, Deadline deadline) {
    return members
        .read(CallProto.Builder::setTimestamp, read, deadline)
        .thenApply(response -> response.result().getTimestamp())
        .thenApply(ts -> scope == Scope.ALL_SHARDS ? ts : (Long) members.reached(ts));
  }
}
