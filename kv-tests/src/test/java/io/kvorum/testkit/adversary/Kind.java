// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import io.kvorum.testkit.wire.Message;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;

/** The kinds of requests. An answer has the kind of its request. */
enum Kind {
  PRE_VOTE,
  VOTE,
  ORDER,
  APPEND,
  HEARTBEAT,
  PART,
  /** Of Kvorum's own service. */
  CALL;

  static Kind of(Message message) {
    return switch (message.request() == null ? message.body() : message.request()) {
      case RequestVoteRequestProto vote -> vote.getPreVote() ? PRE_VOTE : VOTE;
      case StartLeaderElectionRequestProto _ -> ORDER;
      case AppendEntriesRequestProto append -> append.getEntriesCount() > 0 ? APPEND : HEARTBEAT;
      case InstallSnapshotRequestProto _ -> PART;
      default -> CALL;
    };
  }

  /** Whether a calm group sends none. */
  boolean isRare() {
    return this != APPEND && this != HEARTBEAT && this != CALL;
  }
}
