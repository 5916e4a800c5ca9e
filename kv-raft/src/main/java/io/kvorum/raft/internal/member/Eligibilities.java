// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import io.kvorum.raft.internal.tls.RateLimitedLog;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** How far a replica may take part in each of its groups. Any thread. */
public final class Eligibilities {

  private final Map<ByteString, Group> groups = new ConcurrentHashMap<>();
  private final Map<ByteString, VoteGate> gates = new ConcurrentHashMap<>();
  private final RateLimitedLog warnings =
      new RateLimitedLog(LoggerFactory.getLogger(Eligibilities.class));

  private record Group(
      VotingEligibility eligibility,
      Supplier<@Nullable UUID> history,
      Map<UUID, UnknownFieldSet> stamps) {}

  /**
   * Begins with a replica that accepts no message of this group.
   *
   * @param history returns the id of the replica's history, once there is one
   */
  public VotingEligibility begin(RaftGroupId group, Supplier<@Nullable UUID> history) {
    VotingEligibility eligibility = new VotingEligibility();
    groups.put(group.toByteString(), new Group(eligibility, history, new ConcurrentHashMap<>()));
    return eligibility;
  }

  /** Lets the messages of a group pass this gate. Until then none passes. */
  public void open(RaftGroupId group, VoteGate gate) {
    gates.put(group.toByteString(), gate);
  }

  /** Stops accepting messages of this group. */
  public void end(RaftGroupId group) {
    gates.remove(group.toByteString());
    groups.remove(group.toByteString());
  }

  /** Whether the replicas of all groups are admitted. Until then the logs may show a past state. */
  boolean areComplete() {
    return groups.values().stream().map(Group::eligibility).allMatch(VotingEligibility::isComplete);
  }

  /** The gate for a message that this replica sends. */
  VoteGate gate(ByteString group) throws IOException {
    VoteGate gate = gates.get(group);
    if (gate == null) {
      throw new IOException("this replica is starting or closing");
    }
    return gate;
  }

  /**
   * The gate for an incoming message; null if its group is not here, or the sender has another
   * history.
   */
  @Nullable VoteGate gateFor(RaftRpcRequestProto request) {
    Group group = groups.get(request.getRaftGroupId().getId());
    if (group == null) {
      return null;
    }
    UUID own = group.history().get();
    UUID senders = SenderFields.history(request);
    if (own == null || senders == null || own.equals(senders)) {
      return gates.get(request.getRaftGroupId().getId());
    }
    warnings.say(
        "messages of replica "
            + request.getRequestorId().toStringUtf8()
            + " are refused: it has history "
            + senders
            + ", this replica has "
            + own);
    return null;
  }

  /** The header of a request that this replica sends, with the id of its history. */
  RaftRpcRequestProto.Builder stamp(RaftRpcRequestProto header) {
    Group group = groups.get(header.getRaftGroupId().getId());
    UUID own = group == null ? null : group.history().get();
    return group == null || own == null
        ? header.toBuilder()
        : header.toBuilder()
            .setUnknownFields(group.stamps().computeIfAbsent(own, SenderFields::ofHistory));
  }
}
