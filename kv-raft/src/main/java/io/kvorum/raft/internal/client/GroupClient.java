// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Serving;
import io.kvorum.raft.internal.watch.CommitSource;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * A group as a client reaches it: through a replica of this node, or over the network. Thread-safe.
 */
public interface GroupClient {

  /** Names the group in the ids of transactions. */
  long number();

  /** What its store holds, for reading; may wait for another node. */
  StoreReader store();

  /**
   * The same for one call: all its questions to other nodes end at the deadline. A cursor of it
   * lives longer; each step of that may take as long as the call.
   */
  StoreReader store(Deadline deadline);

  /** A timestamp up to which all can be read; may be lower than what the group has come to. */
  long lastCommitTs();

  /** Completes once all up to a timestamp can be read. */
  CompletableFuture<Long> awaitTimestamp(long ts);

  /** Finds timestamps of this group alone. */
  TimestampSource timestamps();

  GroupWrites writes();

  /** Reads the group alone. */
  GroupReads reads();

  GroupOutcomes outcomes();

  CommitSource commits();

  /**
   * Watches the group alone.
   *
   * @param progressEvery null: progress is not told
   */
  Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, @Nullable Duration progressEvery);

  /** Whether a replica of this node has a leader, which is another one, and keeps up with it. */
  default boolean followsClosely() {
    return false;
  }

  /**
   * Where the first run of a transaction reads if this node follows closely. It waits only for what
   * the node's own callers have written, because they are the most likely to read that.
   */
  default CompletableFuture<Long> unconfirmedTimestamp(Deadline deadline) {
    return timestamps().find(ReadOptions.atLeast(writes().lastOwnCommitTs()), deadline);
  }

  /** Whether its store is on this node, so that no read of it waits for the network. */
  boolean isLocal();

  /** About how many bytes of this node's table files some keys take; 0 without a replica. */
  default long fileBytes(KeyRange keys) {
    return 0;
  }

  /** Whether this client still takes calls for the group. */
  Serving serving();

  /**
   * The newest timestamp, if a replica of this node leads and has applied all that the leaders
   * before it have answered. Nobody has confirmed that it still leads.
   */
  OptionalLong leaderTimestamp();

  /**
   * Has the log let time pass, or end a two-phase commit. That is taken whatever else is under way,
   * and may be carried out twice.
   */
  CompletableFuture<Reply> urgently(Request request, Deadline deadline);

  /** Has the leader keep the writes of the group back. */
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
