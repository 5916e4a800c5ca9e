// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;

/**
 * The fields that Kvorum adds to the header of a Ratis request. They are protobuf fields that Ratis
 * does not know, so Ratis and older releases skip them.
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

  /** The address of a candidate; none if it runs an older release. */
  public static Stream<String> address(RaftRpcRequestProto header) {
    return header.getUnknownFields().getField(ADDRESS).getLengthDelimitedList().stream()
        .map(ByteString::toStringUtf8);
  }

  /** Whether a candidate has seen the last leader step down for it, which ends all promises. */
  static boolean hasLeaderSteppedDown(RaftRpcRequestProto header) {
    return header.getUnknownFields().hasField(STEPPED_DOWN);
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
