// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KvException;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.NodeKv;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.remote.GroupClient;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Optional;

/**
 * One of the groups that hold the keys together.
 *
 * @param ordinal its place among the groups of the catalog, from 0
 * @param held which keys it holds
 * @param timestamps finds the timestamps of its reads, and refuses those of other keys
 * @param kv reads and writes it alone
 * @param past reads keys that it held formerly
 */
record Shard(
    String name,
    int ordinal,
    GroupClient access,
    OwnedRanges held,
    TimestampSource timestamps,
    NodeKv kv,
    NodeKv past) {

  /** Names the group in a transaction's id. */
  long number() {
    return access.number();
  }

  CheckpointableStore store() {
    return access.store();
  }

  GroupWrites writes() {
    return access.writes();
  }

  /** Who leads the group, as far as this node finds out at once; empty: it takes no calls now. */
  Optional<String> leader() {
    try {
      return access.members().values().stream()
          .filter(GroupMember::leads)
          .map(GroupMember::id)
          .findFirst();
    } catch (KvException e) {
      return Optional.empty();
    }
  }

  long lastCommitTs() {
    return access.lastCommitTs();
  }

  /** Has the log of the group come to a timestamp. */
  void letTimePass(long ts, Deadline deadline) {
    Object unused = LockResolver.urgently(access, new Request.Clock(ts), deadline);
  }
}
