// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Makes the messages of a leader to one follower, with rising call ids. Heartbeats may be made by
 * any thread, appends by one thread at a time.
 */
final class AppendRequests {

  /**
   * Ratis's message lists all members with their commit indexes. A follower that knows its leader
   * only reports them, so in a stream of appends the list is sent this often.
   */
  private static final long LIST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LeaderState office;
  private final FollowerInfo follower;
  private final GatedServices services;
  private final AtomicLong callIds = new AtomicLong();

  private @Nullable AppendEntriesRequestProto listed; // the last message with the list
  private long listedAt;

  AppendRequests(LeaderState office, FollowerInfo follower, GatedServices services) {
    this.office = office;
    this.follower = follower;
    this.services = services;
  }

  /** All messages so far have lower ids. */
  long nextCallId() {
    return callIds.get();
  }

  /**
   * A heartbeat, with the commit index up to the entry that it names.
   *
   * @param previous an entry that the follower must hold; null for none
   */
  AppendEntriesRequestProto heartbeat(@Nullable TermIndex previous) {
    AppendEntriesRequestProto.Builder beat = withList(previous);
    // Without an entry to compare, Ratis would have the follower commit its entry 0.
    return (previous == null ? beat.setLeaderCommit(RaftLog.INVALID_LOG_INDEX) : beat).build();
  }

  /**
   * An append.
   *
   * @param needsList whether the follower may not know this leader yet
   */
  AppendEntriesRequestProto append(
      @Nullable TermIndex previous,
      List<LogEntryProto> entries,
      long committed,
      boolean needsList,
      long now) {
    AppendEntriesRequestProto.Builder append;
    if (needsList || previous == null || listed == null || now - listedAt > LIST_NANOS) {
      append = withList(previous);
      listed = append.build();
      listedAt = now;
    } else {
      append =
          AppendEntriesRequestProto.newBuilder()
              .setServerRequest(
                  listed.getServerRequest().toBuilder().setCallId(callIds.getAndIncrement()))
              .setLeaderTerm(listed.getLeaderTerm())
              .setPreviousLog(previous.toProto());
    }
    return append.addAllEntries(entries).setLeaderCommit(committed).build();
  }

  private AppendEntriesRequestProto.Builder withList(@Nullable TermIndex previous) {
    AppendEntriesRequestProto made =
        office.newAppendEntriesRequestProto(
            follower, List.of(), previous, callIds.getAndIncrement());
    return made.toBuilder().setServerRequest(services.stamp(made.getServerRequest()));
  }
}
