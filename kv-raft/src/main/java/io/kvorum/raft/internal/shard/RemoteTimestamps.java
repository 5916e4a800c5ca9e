// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.remote.GroupClient;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Finds the timestamps of a group that lives on other nodes. They look for what could be missing
 * there, but do not know how far other groups have come.
 */
final class RemoteTimestamps implements TimestampSource {

  private final GroupClient group;
  private final boolean ofHeldKeys;
  private final LongSupplier highest;

  /**
   * @param ofHeldKeys whether reads of keys are refused that the group does not hold any more
   * @param highest the highest timestamp that any group has come to
   */
  RemoteTimestamps(GroupClient group, boolean ofHeldKeys, LongSupplier highest) {
    this.group = group;
    this.ofHeldKeys = ofHeldKeys;
    this.highest = highest;
  }

  @Override
  public CompletableFuture<Long> find(ReadOptions options, Deadline deadline) {
    comeTo(options, deadline);
    return group.timestamps().find(options, deadline);
  }

  @Override
  public CompletableFuture<Long> find(KeyRange keys, ReadOptions options, Deadline deadline) {
    comeTo(options, deadline);
    return ofHeldKeys
        ? group.timestamps().find(keys, options, deadline)
        : group.timestamps().find(options, deadline);
  }

  @Override
  public CompletableFuture<Long> find(byte[] key, ReadOptions options, Deadline deadline) {
    comeTo(options, deadline);
    return ofHeldKeys
        ? group.timestamps().find(key, options, deadline)
        : group.timestamps().find(options, deadline);
  }

  /* The timestamp may come from another group, while nobody writes to this one. */
  private void comeTo(ReadOptions options, Deadline deadline) {
    long ts =
        options instanceof ReadOptions.At at
            ? at.timestamp()
            : options instanceof ReadOptions.AtLeast atLeast ? atLeast.commitTs() : 0;
    if (ts > group.lastCommitTs() && ts <= highest.getAsLong()) {
      Object unused = LockResolver.urgently(group, new Request.Clock(ts), deadline);
    }
  }
}
