// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.group.raft.RaftVoter.Vote;
import io.kvorum.raft.internal.group.raft.RaftVoter.VoteRequest;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;

/**
 * The fields that Kvorum adds to the header of a Ratis request. They are protobuf fields that Ratis
 * does not know, so Ratis skips them.
 */
public final class SenderFields {

  private static final int HISTORY = 1001; // fixed64, twice: the high and the low half of the id
  private static final int ADDRESS = 1002; // string, in requests for votes
  private static final int STEPPED_DOWN = 1003; // varint 1, in requests for votes

  private SenderFields() {}

  /** The id of the sender's history; null if the sender knows none. */
  public static @Nullable UUID history(RaftRpcRequestProto header) {
    List<Long> halves = header.getUnknownFields().getField(HISTORY).getFixed64List();
    return halves.size() == 2 ? new UUID(halves.get(0), halves.get(1)) : null;
  }

  /** The address of a candidate, if it knows its own. */
  public static Stream<String> address(RaftRpcRequestProto header) {
    return header.getUnknownFields().getField(ADDRESS).getLengthDelimitedList().stream()
        .map(ByteString::toStringUtf8);
  }

  /** The group for which a request is sent. A malformed id gives one that no group has. */
  static UUID group(RaftRpcRequestProto header) {
    ByteString id = header.getRaftGroupId().getId();
    return id.size() == 2 * Long.BYTES ? RaftGroupId.valueOf(id).getUuid() : new UUID(0, 0);
  }

  /** A request for a vote, with these fields. */
  public static VoteRequest read(RequestVoteRequestProto request) {
    RaftRpcRequestProto header = request.getServerRequest();
    TermIndexProto last = request.getCandidateLastEntry();
    return new VoteRequest(
        header.getRequestorId().toStringUtf8(),
        header.getReplyId().toStringUtf8(),
        request.getCandidateTerm(),
        request.getPreVote(),
        new LogPosition(Math.max(0, last.getTerm()), Math.max(-1, last.getIndex())),
        address(header).findFirst().orElse(null),
        header.getUnknownFields().hasField(STEPPED_DOWN));
  }

  /**
   * The reply to a request for a vote. It lacks the voter's last entry, because a candidate of
   * Ratis would not count the vote of an empty log; {@code VotingEligibility} decides whose vote
   * counts.
   */
  static RequestVoteReplyProto reply(RaftRpcRequestProto header, Vote vote) {
    return RequestVoteReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(header.getRequestorId())
                .setReplyId(ByteString.copyFromUtf8(vote.voter()))
                .setRaftGroupId(header.getRaftGroupId())
                .setCallId(header.getCallId())
                .setSuccess(vote.isGranted()))
        .setTerm(vote.term())
        .setShouldShutdown(vote.isRemoved())
        .build();
  }

  static RequestVoteRequestProto withLeaderSteppedDown(RequestVoteRequestProto request) {
    UnknownFieldSet field =
        UnknownFieldSet.newBuilder()
            .addField(STEPPED_DOWN, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    return request.toBuilder()
        .setServerRequest(request.getServerRequest().toBuilder().mergeUnknownFields(field))
        .build();
  }

  static UnknownFieldSet ofHistory(UUID id) {
    return UnknownFieldSet.newBuilder()
        .addField(
            HISTORY,
            UnknownFieldSet.Field.newBuilder()
                .addFixed64(id.getMostSignificantBits())
                .addFixed64(id.getLeastSignificantBits())
                .build())
        .build();
  }

  static UnknownFieldSet ofAddress(String address) {
    return UnknownFieldSet.newBuilder()
        .addField(
            ADDRESS,
            UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.copyFromUtf8(address))
                .build())
        .build();
  }
}
