// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.GroupMember;
import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The answer of one replica to another. */
public sealed interface PeerAnswer {

  /** The command was applied, with this reply of the state machine. */
  record Applied(ByteString reply) implements PeerAnswer {}

  /**
   * The answers to several commands, in their order.
   *
   * @param each {@link Applied} or {@link Refused}
   */
  record Answers(List<PeerAnswer> each) implements PeerAnswer {
    public Answers {
      each = List.copyOf(each);
    }

    /** What an answer says of each of so many commands; a refusal of them all counts for each. */
    public static List<Response<Applied>> toEach(int commands, PeerAnswer answer) {
      return answer instanceof Answers all && all.each.size() == commands
          ? all.each.stream().map(one -> Response.of(Applied.class, one)).toList()
          : Collections.nCopies(commands, Response.of(Applied.class, answer));
    }
  }

  /**
   * The term of the answering replica.
   *
   * @param promiseMillis how long from now on it will support no other leader than the asker
   */
  record Term(long term, long promiseMillis) implements PeerAnswer {}

  /**
   * A read may be served once this log index is applied.
   *
   * @param term of the leader
   */
  record Index(long index, long term) implements PeerAnswer {}

  /**
   * The leader's decision about a read lease.
   *
   * @param floor of a granted lease: the holder reads locally once it has applied this index
   * @param lapses how often the holder has lately lost a lease because it held up writes
   */
  record ReadLease(Verdict verdict, long term, long floor, int lapses) implements PeerAnswer {
    /** No lease, and nothing to tell. */
    public static final ReadLease NONE = new ReadLease(Verdict.REFUSED, 0, 0, 0);

    /** The order is that of the codes on the wire. */
    public enum Verdict {
      REFUSED,
      GRANTED,
      /** Refused, and writes still wait for the holder: it is to return its lease. */
      RECALLED
    }
  }

  /** The request was not carried out, or its outcome is unknown. */
  record Refused(StatusProto status) implements PeerAnswer {

    /** Stands for an answer in another version of the protocol. */
    public static final Refused OTHER_PROTOCOL =
        new Refused(StatusProto.Type.INVALID_ARGUMENT, "it speaks another version of the protocol");

    /**
     * A refusal whose exception has only a message. {@code NOT_LEADER}, {@code UNAVAILABLE} and
     * {@code INVALID_ARGUMENT} promise that nothing was done, and the first two invite a retry.
     */
    public Refused(StatusProto.Type type, String why) {
      this(StatusProto.newBuilder().setType(type).setMessage(why).build());
    }

    /** A refusal because of this exception. */
    public static Refused of(Throwable error) {
      return new Refused(Status.of(error));
    }

    /** A refusal of the sender's certificate. */
    public static Refused accessDenied(StatusProto.Type type, String why) {
      return new Refused(
          StatusProto.newBuilder().setType(type).setMessage(why).setAccessDenied(true).build());
    }

    /** Whether the sender's certificate was refused. */
    public boolean isAccessDenied() {
      return status.getAccessDenied();
    }

    /** The type of the exception. */
    public StatusProto.Type type() {
      return status.getType();
    }

    /** The reason, for people. */
    public String why() {
      return status.getMessage();
    }

    /** A new exception with the type and the fields of the original exception. */
    public RuntimeException exception() {
      return Status.exception(status);
    }

    @Override
    public String toString() {
      return "Refused[type=" + type() + ", why=" + why() + "]";
    }
  }

  /** Nothing was done: the node has another history than the asker. */
  record OtherHistory() implements PeerAnswer {}

  /** The request was meant for another node than the one at this address, which did nothing. */
  record OtherNode(String id) implements PeerAnswer {}

  /** The request was carried out. */
  record Done() implements PeerAnswer {}

  /**
   * The answering replica's standing in its group.
   *
   * @param term the highest term that the replica knows of
   * @param isAdmitted whether its directory holds all that it has promised
   * @param outdatesAsker whether it has seen a later start of the asker
   * @param beganWithAsker whether the asker's directory started for the first time with its own
   * @param isAfterRemoval whether its node has deleted its earlier data of the group
   * @param epochMillis the clock of its host, in milliseconds since 1970
   */
  record HandshakeResponse(
      long term,
      boolean isAdmitted,
      boolean outdatesAsker,
      boolean beganWithAsker,
      boolean isAfterRemoval,
      long epochMillis)
      implements PeerAnswer {}

  /**
   * The clock and the feature level of the answering replica.
   *
   * @param epochMillis the clock, in milliseconds since 1970
   * @param level the highest feature level to which the replica lets its group rise, see {@code
   *     io.kvorum.fsm.interpret.FeatureLevel}
   */
  record Clock(long epochMillis, int level) implements PeerAnswer {}

  /**
   * The members of the group, as the answering replica sees them.
   *
   * @param group id of the Raft group, which follows from the name of the cluster
   * @param self the answering replica
   * @param level the highest feature level that its release knows
   * @param members by name
   * @param start of the answering replica, as in {@link PeerRequest.HandshakeRequest}
   */
  record Members(
      UUID group, String self, int level, SortedMap<String, GroupMember> members, String start)
      implements PeerAnswer {

    /** Whether the answering replica leads. A follower's list may be outdated. */
    public boolean isFromLeader() {
      return leader().filter(leader -> leader.id().equals(self)).isPresent();
    }

    /** The leader that the answering replica knows. */
    public Optional<GroupMember> leader() {
      return members.values().stream().filter(GroupMember::leads).findFirst();
    }

    /** {@code host:port} of each voter, by name. */
    public SortedMap<String, String> addresses() {
      SortedMap<String, String> addresses = new TreeMap<>();
      members.forEach((id, member) -> {
        if (member.role() == GroupMember.Role.VOTER) {
          addresses.put(id, member.address());
        }
      });
      return addresses;
    }
  }

  /**
   * The status of the answering replica.
   *
   * @param facts of a node that forms a cluster. The asker ignores names that it does not know.
   */
  record NodeStatus(NodeStatusProto status, Map<String, String> facts) implements PeerAnswer {

    /** The name of the fact {@link #behind}. */
    public static final String BEHIND = "behind";

    /** The name of the fact {@link #unfit}. */
    public static final String UNFIT = "unfit";

    public NodeStatus {
      facts = Map.copyOf(facts);
    }

    /** Without facts. */
    public NodeStatus(NodeStatusProto status) {
      this(status, Map.of());
    }

    /** With the status that follows from the facts. */
    public NodeStatus(Map<String, String> facts) {
      this(statusOf(facts), facts);
    }

    private static NodeStatusProto statusOf(Map<String, String> facts) {
      NodeStatusProto.Builder status = NodeStatusProto.newBuilder();
      Optional.ofNullable(facts.get(BEHIND)).ifPresent(status::setBehind);
      Optional.ofNullable(facts.get(UNFIT)).ifPresent(status::setUnfit);
      return status.build();
    }

    /** Why the replica has not caught up; empty if it has. */
    public Optional<String> behind() {
      return status.hasBehind() ? Optional.of(status.getBehind()) : Optional.empty();
    }

    /** Why its node has not caught up in an additional group; reported by the first group alone. */
    public Optional<String> groupsBehind() {
      return status.hasGroupsBehind() ? Optional.of(status.getGroupsBehind()) : Optional.empty();
    }

    /** Why the replica should not lead; empty if it may. */
    public Optional<String> unfit() {
      return status.hasUnfit() ? Optional.of(status.getUnfit()) : Optional.empty();
    }

    /** The fact of this name. */
    public Optional<String> fact(String name) {
      return Optional.ofNullable(facts.get(name));
    }
  }

  /**
   * Checksums of the entries that a replica of this history has applied; the newest first.
   *
   * @param ownUpTo see {@link RecentChecksums#ownUpTo}
   */
  record Checksums(UUID history, List<RecentChecksums.Mark> marks, long ownUpTo)
      implements PeerAnswer {}

  /**
   * The writes of the group are held up.
   *
   * @param number of this pause
   * @param lastCommitTs of all that was written before
   * @param prepared transactions that other groups decide, and whose parts here have not ended
   */
  record Paused(long number, long lastCommitTs, List<TransactionId> prepared)
      implements PeerAnswer {
    public Paused {
      prepared = List.copyOf(prepared);
    }
  }

  /**
   * No entry changes a key, or which keys the group holds, above one timestamp and up to another.
   * That stays true for ever.
   *
   * @param lastCommitTs the timestamp that the log has reached
   */
  record Closed(long lastCommitTs, long closedTs) implements PeerAnswer {

    /** The timestamp that a reader has reached once it has read all commits up to a timestamp. */
    public long extend(long readTs) {
      return readTs < lastCommitTs ? readTs : Math.max(readTs, closedTs);
    }
  }

  /**
   * The reply of each group to its heartbeat, in the same order.
   *
   * @param replies each as Ratis writes it; empty when there is none
   */
  record Heartbeats(List<ByteString> replies) implements PeerAnswer {
    public Heartbeats {
      replies = List.copyOf(replies);
    }
  }

  /**
   * A blob of a large value is stored durably.
   *
   * @param busy whether the replica has users to serve besides
   */
  record BlobStored(boolean busy) implements PeerAnswer {}

  /**
   * The bytes of a blob of a large value, as they were read: the asker verifies them. None: the
   * blob is not here, or damaged.
   */
  record BlobIs(ByteString content) implements PeerAnswer {}

  /** The result of a call; {@code node.proto} names the fields of each kind. */
  record Result(ResultProto result) implements PeerAnswer {}
}
