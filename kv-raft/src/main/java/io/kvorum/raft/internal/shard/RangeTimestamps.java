// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.store.ArgumentChecks;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Finds one timestamp for a range, in the groups that hold it. Thread-safe; never blocks. */
record RangeTimestamps(Shards shards) implements TimestampSource {

  @Override
  public CompletableFuture<Long> find(ReadOptions options, Deadline deadline) {
    return find(KeyRange.all(), options, deadline);
  }

  @Override
  public CompletableFuture<Long> find(KeyRange range, ReadOptions options, Deadline deadline) {
    byte[] start = range.start();
    KeyRange keys = range.isEmpty() ? KeyRange.only(start == null ? new byte[0] : start) : range;
    return find(List.of(keys), options, deadline);
  }

  @Override
  public CompletableFuture<Long> find(
      List<KeyRange> ranges, ReadOptions options, Deadline deadline) {
    ArgumentChecks.notNull(options, "options");
    KeySet keys = KeySet.of(ranges);
    if (options instanceof ReadOptions.At at) {
      return CompletableFuture.completedFuture(at.timestamp());
    } else if (keys.isEmpty()) {
      throw new InvalidArgumentException("a timestamp of several ranges needs some keys");
    }
    return new Rerouting(shards)
        .callAsync(deadline, table -> shards.snapshots().ofAll(table, keys, options, deadline));
  }
}
