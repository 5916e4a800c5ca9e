// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.net.tls.NewConnection;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.node.resources.PeerContacts;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/** Shows Ratis's appends and requests for votes to {@link PeerContacts}. */
record CallTap(PeerContacts calls) implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    NewConnection.calls(call.getAttributes()); // also at the port of a node that waits
    PeerIdentity sender = PeerIdentity.of(call.getAttributes());
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        if (!calls.isListening() || !isTaken(message, sender)) {
          super.onMessage(message);
        }
      }
    };
  }

  private boolean isTaken(Object message, PeerIdentity sender) {
    if (message instanceof AppendEntriesRequestProto append) {
      RaftRpcRequestProto header = append.getServerRequest();
      return isTaken(
          header,
          OptionalLong.of(append.getLeaderTerm()),
          append.getCommitInfosList().stream()
              .map(CommitInfoProto::getServer)
              .filter(member -> !member.getId().equals(header.getReplyId()))
              .map(member -> member.getAddress()),
          sender);
    }
    return message instanceof RequestVoteRequestProto vote
        && isTaken(
            vote.getServerRequest(),
            OptionalLong.empty(),
            SenderFields.address(vote.getServerRequest()),
            sender);
  }

  private boolean isTaken(
      RaftRpcRequestProto header,
      OptionalLong leaderTerm,
      Stream<String> addresses,
      PeerIdentity sender) {
    return calls.takes(
        SenderFields.group(header),
        header.getReplyId().toStringUtf8(),
        new PeerContacts.Call(
            header.getRequestorId().toStringUtf8(),
            SenderFields.history(header),
            leaderTerm,
            addresses.toList()),
        sender);
  }
}
