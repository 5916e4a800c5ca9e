// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.group.raft.RaftVoter.Vote;
import io.kvorum.raft.internal.group.raft.RaftVoter.VoteRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * A message of the simulated Raft.
 *
 * @param to the replica that the sender expects at the address
 * @param history of the sender; null if it knows none
 */
record RaftMessage(UUID group, String from, String to, @Nullable UUID history, Body body) {

  sealed interface Body {
    /** The bytes that count on a slow link. */
    default long bytes() {
      return 0;
    }
  }

  /** A message of a leader. Its answer goes to {@link #answer}. */
  sealed interface OfLeader extends Body {
    long term();

    /** The address of each member, as the leader knows it. */
    Map<String, String> addresses();

    Reply<Ack> answer();
  }

  /** The way back to the sender. */
  record Reply<T>(Endpoint to, Consumer<T> arrival) {}

  /**
   * Entries behind {@code previous}; a heartbeat if there are none.
   *
   * @param commits the commit index of each member, which the follower only reports
   */
  record Append(
      long term,
      LogPosition previous,
      List<LogEntryProto> entries,
      long committed,
      Map<String, Long> commits,
      Map<String, String> addresses,
      Reply<Ack> answer)
      implements OfLeader {
    @Override
    public long bytes() {
      return entries.stream().mapToLong(LogEntryProto::getSerializedSize).sum();
    }
  }

  /** A checkpoint: its files by their paths, and the newest committed members. */
  record Install(
      long term,
      LogPosition position,
      Map<String, byte[]> files,
      LogEntryProto members,
      Map<String, String> addresses,
      Reply<Ack> answer)
      implements OfLeader {}

  /** An order to stand for election at once. */
  record TakeOver(LogPosition leadersLast) implements Body {}

  /** A request for a vote. The answer is empty if the gate has not let it pass. */
  record Candidacy(VoteRequest request, Reply<Optional<Vote>> answer) implements Body {}

  /**
   * A follower's answer.
   *
   * @param index after a success the last entry that matches and is fsynced; else the next entry
   *     that the follower wants
   */
  record Ack(long term, boolean isSuccess, long index, long commitIndex) {}
}
