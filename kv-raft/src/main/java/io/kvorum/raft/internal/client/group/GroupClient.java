// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.watch.ChangeWait;
import io.kvorum.raft.internal.group.watch.CommitSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import java.time.Duration;
import java.util.Optional;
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

  /** A reader of the group's store; may wait for another node. */
  StoreReader store();

  /**
   * A reader for one call: all its requests to other nodes end at the deadline. Its cursors live
   * longer; each step of a cursor may take as long as the call.
   */
  StoreReader store(Deadline deadline);

  /**
   * A timestamp up to which all commits can be read; may be lower than the group's newest commit.
   */
  long lastCommitTs();

  /** Completes once all commits up to a timestamp can be read. */
  CompletableFuture<Long> awaitTimestamp(long ts);

  /** Waits for a commit in a range above a timestamp; any other commit may end the wait, too. */
  default ChangeWait awaitChange(KeyRange range, long afterTs) {
    return ChangeWait.untilAnyCommit(awaitTimestamp(afterTs + 1), afterTs);
  }

  /** Finds timestamps of this group alone. */
  TimestampSource timestamps();

  /**
   * The timestamp of a default read of all keys.
   *
   * @param phases read after the timestamp was found; empty if they did not come with it
   */
  record Newest(long ts, Optional<StateReads.TwoPhases> phases) {}

  /** Finds the snapshot of a transaction in a sharded store, with one request at most. */
  default CompletableFuture<Newest> newestWithPhases(Deadline deadline) {
    return timestamps()
        .find(ReadKeys.all(), DefaultRead.OPTIONS, deadline)
        .thenApply(ts -> new Newest(ts, Optional.empty()));
  }

  GroupWrites writes();

  /** Reads the group alone. */
  GroupReads reads();

  GroupOutcomes outcomes();

  CommitSource commits();

  /**
   * Watches the group alone.
   *
   * @param progressEvery null: progress is not reported
   */
  Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, @Nullable Duration progressEvery);

  /** Whether a replica of this node is a follower that keeps up with its leader. */
  default boolean followsClosely() {
    return false;
  }

  /**
   * The timestamp at which the first run of a transaction reads if this node follows closely. Waits
   * only for the writes of the node's own callers, who are most likely to read their own writes.
   */
  default CompletableFuture<Long> unconfirmedTimestamp(Deadline deadline) {
    return timestamps()
        .find(ReadKeys.all(), ReadOptions.atLeast(writes().ownCommitToAwait()), deadline);
  }

  /** Whether a replica of this node relies on a lease for reads without options. */
  default boolean readsByLease() {
    return false;
  }

  /** Whether its store is on this node, so that no read of it waits for the network. */
  boolean isLocal();

  /** About how many bytes of this node's table files some keys take; 0 without a replica. */
  default long fileBytes(KeyRange keys) {
    return 0;
  }

  /** Whether this client still takes calls for the group. */
  Lifecycle lifecycle();

  /**
   * The newest timestamp, if a replica of this node leads and has applied every write that earlier
   * leaders have acknowledged. No quorum has confirmed that the replica still leads.
   */
  OptionalLong leaderTimestamp();

  /**
   * Has the log let time pass, or end a two-phase commit. The request is accepted regardless of the
   * load, and may be carried out twice.
   */
  default CompletableFuture<Reply> urgently(Request request, Deadline deadline) {
    return writes().urgently(request, deadline);
  }

  /** Waits until a process without a replica has heard from a member. */
  default void awaitReport(Deadline deadline) {}

  /** The calls that make the leader pause the group's writes. */
  BarrierCalls pauses();

  /** The group's members by name, with their status; may wait for another node. */
  SortedMap<String, GroupMember> members();

  /** Whether a replica of this node leads the group, and is ready to. */
  boolean isLedHere();

  /**
   * Writes an event to the audit log of this process and, from a client, to that of a node. The
   * future is bounded and never fails: the action has happened by then.
   */
  CompletableFuture<@Nullable Void> audit(AuditEvent event);

  /** Begins, renews or ends the hold of a snapshot. Fails as {@code SnapshotHolds.note} does. */
  CompletableFuture<?> hold(HoldProto hold, Deadline deadline);

  /** The clock that the log goes by. */
  long millis();
}
