// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.raft.internal.member.SenderFields;
import io.kvorum.raft.internal.protocol.Addressed;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.internal.tls.Right;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Notices at a port that a group counts this replica as a member: its leader sends entries or
 * heartbeats, a candidate asks for a vote, or a member greets.
 */
public final class GroupCalls implements ServerInterceptor {

  /**
   * One such request.
   *
   * @param history the caller's history; null if the caller knows none
   * @param leaderTerm empty if the caller does not lead
   * @param addresses of the other members, as far as the request tells them
   */
  public record Call(
      String caller, @Nullable UUID history, OptionalLong leaderTerm, List<String> addresses) {}

  private record Listener(BooleanSupplier isListening, BiPredicate<Call, PeerIdentity> takes) {}

  private final NodeSettings settings;
  private volatile Listener listener = new Listener(() -> false, (call, sender) -> false);

  GroupCalls(NodeSettings settings) {
    this.settings = settings;
  }

  /**
   * Sets the one listener.
   *
   * @param isListening asked for each message
   * @param takes returns true for a request that must not reach Ratis
   */
  public void listen(BooleanSupplier isListening, BiPredicate<Call, PeerIdentity> takes) {
    listener = new Listener(isListening, takes);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    PeerIdentity sender = PeerIdentity.of(call.getAttributes());
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        Listener now = listener;
        if (!now.isListening().getAsBoolean()
            || callIn(message).filter(found -> now.takes().test(found, sender)).isEmpty()) {
          super.onMessage(message);
        }
      }
    };
  }

  /**
   * Inspects a request of another history, which is refused anyway. A member that has just started
   * greets, and asks for no vote until it is answered.
   */
  void refused(Addressed addressed, PeerIdentity sender) {
    Listener now = listener;
    if (addressed.group() == null
        && addressed.request() instanceof PeerRequest.Greeting greeting
        && greeting.remembers()
        && greeting.members().contains(settings.self().id())
        && now.isListening().getAsBoolean()) {
      Call call =
          new Call(
              greeting.asker(),
              addressed.history(),
              OptionalLong.empty(),
              List.of(greeting.address()));
      boolean unused = now.takes().test(call, sender);
    }
  }

  /** Whether the caller's certificate could be a member's. */
  public static boolean isBelieved(PeerIdentity sender) {
    return !sender.isProven() || sender.may(Right.JOIN);
  }

  private Optional<Call> callIn(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return call(
          append.getServerRequest(),
          OptionalLong.of(append.getLeaderTerm()),
          append.getCommitInfosList().stream()
              .map(CommitInfoProto::getServer)
              .filter(member -> !isSelf(member.getId()))
              .map(member -> member.getAddress()));
    } else if (message instanceof RequestVoteRequestProto vote) {
      return call(
          vote.getServerRequest(),
          OptionalLong.empty(),
          SenderFields.address(vote.getServerRequest()));
    }
    return Optional.empty();
  }

  private Optional<Call> call(
      RaftRpcRequestProto header, OptionalLong leaderTerm, Stream<String> addresses) {
    ByteString group = settings.raftGroup().getGroupId().toByteString();
    if (!isSelf(header.getReplyId()) || !header.getRaftGroupId().getId().equals(group)) {
      return Optional.empty();
    }
    return Optional.of(
        new Call(
            header.getRequestorId().toStringUtf8(),
            SenderFields.history(header),
            leaderTerm,
            addresses.toList()));
  }

  private boolean isSelf(ByteString id) {
    return id.toStringUtf8().equals(settings.self().id());
  }
}
