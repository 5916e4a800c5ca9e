// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.member.Gates;
import io.kvorum.raft.internal.group.member.VoteGate;
import io.kvorum.raft.internal.group.raft.RaftVoter;
import io.kvorum.raft.internal.net.tls.NewConnection;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.RateLimitedLog;
import io.kvorum.raft.internal.net.tls.Right;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which calls reach the Raft server behind a replica's port: those of the services that
 * replicas use among each other, from members of the group, as far as the {@link VoteGate} allows.
 * That gate answers requests for votes itself. Ratis adds its services for clients and
 * administrators to the same port; any process that reaches the port could delete a replica with
 * them.
 */
final class PortFilter implements ServerInterceptor {

  private static final Logger LOG = LoggerFactory.getLogger(PortFilter.class);

  private final Set<String> services;
  private final Gates gates;
  private final RateLimitedLog warnings = new RateLimitedLog(LOG);

  /**
   * @param peerService name of Kvorum's own service
   */
  PortFilter(String peerService, Gates gates) {
    this.services = Set.of(RaftServerProtocolServiceGrpc.SERVICE_NAME, peerService);
    this.gates = gates;
  }

  /**
   * Whether a message of Raft may pass that came by Kvorum's own service.
   *
   * @param sender who has sent it
   */
  boolean mayPass(AppendEntriesRequestProto append, PeerIdentity sender) {
    return isFrom(append.getServerRequest(), sender) && !isOvertaken(append) && follows(append);
  }

  private boolean isOvertaken(AppendEntriesRequestProto append) {
    VoteGate gate = gateFor(append.getServerRequest());
    return gate != null && gate.isOvertaken(append.getLeaderTerm());
  }

  private boolean isFrom(RaftRpcRequestProto header, PeerIdentity sender) {
    return gates.isFrom(SenderFields.group(header), header.getRequestorId().toStringUtf8(), sender);
  }

  private @Nullable VoteGate gateFor(RaftRpcRequestProto header) {
    return gates.gateFor(
        SenderFields.group(header),
        header.getRequestorId().toStringUtf8(),
        header.getReplyId().toStringUtf8(),
        SenderFields.history(header));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String service = call.getMethodDescriptor().getServiceName();
    if (service == null || !services.contains(service)) {
      warnings.say(
          "a call from "
              + host(call.getAttributes())
              + " was refused: this port serves only the replicas of a group, not "
              + service);
      call.close(
          Status.PERMISSION_DENIED.withDescription(
              "this port serves only the replicas of a Kvorum group"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    Caller caller = new Caller(call.getAttributes());
    caller.begin();
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean closed;

      @Override
      public void onMessage(Q message) {
        if (closed) {
          return;
        }
        if (message instanceof RequestVoteRequestProto vote) {
          closed = true;
          answer(vote, caller, call);
        } else if (message instanceof AppendEntriesRequestProto append && isOvertaken(append)) {
          call.request(1); // Ratis would refuse it, and warn of a leader that it does not recognize
        } else if (mayPass(message, caller)) {
          super.onMessage(message);
        } else {
          closed = true;
          call.close(refusal(message, caller), new Metadata());
        }
      }

      @Override
      public void onHalfClose() {
        if (!closed) {
          super.onHalfClose();
        }
      }
    };
  }

  /* After an error on a stream the leader would go on behind what it has sent, see AppendSequencer. */
  private static Status refusal(Object message, Caller caller) {
    if (message instanceof AppendEntriesRequestProto
        || message instanceof InstallSnapshotRequestProto) {
      return Status.OK;
    }
    return caller.isStranger
        ? Status.PERMISSION_DENIED.withDescription(
            "this replica cannot verify that the sender is the member it claims to be")
        : Status.UNAVAILABLE.withDescription("this replica has not been admitted to its group yet");
  }

  private static String host(Attributes connection) {
    return connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress address
        ? address.getHostString()
        : "somewhere";
  }

  /* Who makes a call. Its messages come one after the other. */
  private final class Caller {

    private final Attributes connection;
    private final PeerIdentity sender;

    private boolean known;
    private boolean isStranger;

    Caller(Attributes connection) {
      this.connection = connection;
      this.sender = PeerIdentity.of(connection);
    }

    /* By its certificate a member or a client is known before it says anything. */
    void begin() {
      if (sender.isProven() && (sender.may(Right.READ) || gates.isMember(sender))) {
        isKnown();
      }
    }

    private void isKnown() {
      if (!known) {
        known = true;
        NewConnection.isKnown(connection);
      }
    }

    /* Asked for each message: a stream may outlast a removal. */
    boolean isMember(RaftRpcRequestProto request) {
      if (!gates.isConnected(SenderFields.group(request)) || request.getRequestorId().isEmpty()) {
        return false;
      } else if (!isFrom(request, sender)) {
        isStranger = true;
        return false;
      }
      isKnown();
      return true;
    }

    /* It changes nothing: the gate says no, and the leader adds that the sender was removed. */
    boolean isPreVoteOfOutsider(RequestVoteRequestProto vote) {
      RaftRpcRequestProto header = vote.getServerRequest();
      return vote.getPreVote()
          && sender.isProven()
          && gates.isOutsider(
              SenderFields.group(header), header.getRequestorId().toStringUtf8(), sender);
    }

    /* Of Kvorum's own service, which looks itself at what is said. */
    void asks() {
      if (!known && (!sender.isProven() || gates.isMember(sender))) {
        isKnown();
      }
    }
  }

  private void answer(RequestVoteRequestProto vote, Caller caller, ServerCall<?, ?> anyCall) {
    @SuppressWarnings("unchecked") // only one method takes such a request
    ServerCall<?, RequestVoteReplyProto> call = (ServerCall<?, RequestVoteReplyProto>) anyCall;
    VoteGate gate = gateFor(vote.getServerRequest());
    RaftVoter.Vote reply = null;
    try {
      if (caller.isPreVoteOfOutsider(vote)) {
        reply = gate == null ? null : gate.refuse(SenderFields.read(vote));
      } else if (caller.isMember(vote.getServerRequest()) && gate != null) {
        reply = gate.answer(SenderFields.read(vote));
      }
    } catch (IOException | IllegalStateException e) { // the replica has failed, or is closing
      call.close(Status.UNAVAILABLE.withDescription(e.getMessage()), new Metadata());
      return;
    }
    if (reply != null) {
      call.sendHeaders(new Metadata());
      call.sendMessage(SenderFields.reply(vote.getServerRequest(), reply));
    }
    call.close(reply == null ? refusal(vote, caller) : Status.OK, new Metadata());
  }

  private boolean mayPass(Object message, Caller caller) {
    if (message instanceof AppendEntriesRequestProto append) {
      return caller.isMember(append.getServerRequest()) && follows(append);
    } else if (message instanceof InstallSnapshotRequestProto part) {
      return caller.isMember(part.getServerRequest())
          && follows(part.getServerRequest(), part.getLeaderTerm(), Stream::empty);
    } else if (message instanceof StartLeaderElectionRequestProto start) {
      VoteGate gate = gateFor(start.getServerRequest());
      return caller.isMember(start.getServerRequest())
          && gate != null
          && gate.takesOver(
              start.getServerRequest().getRequestorId().toStringUtf8(),
              start.getLeaderLastEntry().getTerm());
    } else if (message instanceof ReadIndexRequestProto read) {
      return caller.isMember(read.getServerRequest());
    }
    caller.asks();
    return true;
  }

  private boolean follows(AppendEntriesRequestProto append) {
    RaftRpcRequestProto header = append.getServerRequest();
    return follows(
        header,
        append.getLeaderTerm(),
        () ->
            append.getCommitInfosList().stream()
                .map(CommitInfoProto::getServer)
                .filter(member -> member.getId().equals(header.getRequestorId()))
                .map(RaftPeerProto::getAddress));
  }

  private boolean follows(RaftRpcRequestProto header, long term, Supplier<Stream<String>> leader) {
    VoteGate gate = gateFor(header);
    try {
      return gate != null && gate.follows(header.getRequestorId().toStringUtf8(), term, leader);
    } catch (IOException | IllegalStateException e) { // the replica has failed, or is closing
      return false;
    }
  }
}
