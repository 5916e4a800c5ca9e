// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.GroupMember;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.NodeKv;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.replica.BarrierCalls;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/** A group as this node reaches it. Thread-safe. */
public interface GroupClient {

  /** Names the group in the ids of transactions. */
  long number();

  /** What its store holds, for reading; may wait for another node. */
  CheckpointableStore store();

  /**
   * The same for one call: all its questions to other nodes end at the deadline. A cursor of it
   * lives longer; each step of that may take as long as the call.
   */
  CheckpointableStore store(Deadline deadline);

  /** A timestamp up to which all can be read; may be lower than what the group has come to. */
  long lastCommitTs();

  /** Completes once all up to a timestamp can be read. */
  CompletableFuture<Long> awaitTimestamp(long ts);

  /** Finds timestamps of this group alone. */
  TimestampSource timestamps();

  GroupWrites writes();

  /** The group alone as a replicated store. */
  NodeKv kv();

  /** See {@link io.kvorum.raft.internal.replica.Replica#urgently}. */
  CompletableFuture<Reply> urgently(Request request, Deadline deadline);

  /** Holds up the writes of the group for moments. */
  BarrierCalls pauses();

  /** Its members by name, and how each of them does; may wait for another node. */
  SortedMap<String, GroupMember> members();

  /** Has a member lead it, and waits for that. */
  void lead(String member, Deadline deadline);

  /** Whether a replica of this node leads the group, and is ready to. */
  boolean isLedHere();

  /** The clock that the log goes by. */
  long millis();
}
