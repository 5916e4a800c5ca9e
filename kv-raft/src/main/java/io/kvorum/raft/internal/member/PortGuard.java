// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import io.kvorum.raft.internal.tls.NewConnection;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.internal.tls.RateLimitedLog;
import io.kvorum.raft.internal.tls.Right;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which calls reach the Raft server behind a replica's port: those of the services that
 * replicas use among each other, from members of the group, as far as {@link VotingEligibility}
 * allows. Ratis adds its services for clients and administrators to the same port; anybody who
 * reaches it could delete a replica with them.
 */
public final class PortGuard implements ServerInterceptor {

  private static final Logger LOG = LoggerFactory.getLogger(PortGuard.class);

  private final Set<String> services;
  private final Eligibilities eligibilities;
  private final RateLimitedLog warnings = new RateLimitedLog(LOG);
  private final Map<ByteString, Connected> groups = new ConcurrentHashMap<>();

  private record Connected(Handshake handshake, Identities identities) {

    /* Whether this is a member that the speaker may speak for. */
    boolean isFrom(ByteString claimed, PeerIdentity sender) {
      String name = claimed.toStringUtf8();
      return sender.isProven() ? identities.isThat(name, sender) : handshake.knows(name);
    }
  }

  /**
   * @param peerService name of Kvorum's own service
   */
  public PortGuard(String peerService, Eligibilities eligibilities) {
    this.services = Set.of(RaftServerProtocolServiceGrpc.SERVICE_NAME, peerService);
    this.eligibilities = eligibilities;
  }

  /** Listens to Raft of a group from now on; to be called before its first message must pass. */
  public void connect(RaftGroupId group, Handshake handshake, Identities identities) {
    groups.put(group.toByteString(), new Connected(handshake, identities));
  }

  /** Does not listen to a group any more. */
  public void disconnect(RaftGroupId group) {
    groups.remove(group.toByteString());
  }

  /**
   * Whether a message of Raft may pass that came by Kvorum's own service.
   *
   * @param sender who has sent it
   */
  public boolean mayPass(AppendEntriesRequestProto append, PeerIdentity sender) {
    Connected group = groups.get(append.getServerRequest().getRaftGroupId().getId());
    return group != null
        && group.isFrom(append.getServerRequest().getRequestorId(), sender)
        && eligibilities.of(append.getServerRequest()).mayFollow(append.getLeaderTerm());
  }

  /* Of any group that is here. */
  private boolean isMember(PeerIdentity sender) {
    return groups.values().stream().anyMatch(group -> group.identities.isMember(sender));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String service = call.getMethodDescriptor().getServiceName();
    if (service == null || !services.contains(service)) {
      warnings.say(
          "a call from "
              + host(call.getAttributes())
              + " was refused: this port serves the replicas of a group, and not "
              + service);
      call.close(
          Status.PERMISSION_DENIED.withDescription(
              "this port serves the replicas of a Kvorum group and nobody else"),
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
        if (mayPass(message, caller)) {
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

  /* After an error on a stream the leader would go on behind what it has sent, see AppendsInTurn. */
  private static Status refusal(Object message, Caller caller) {
    if (message instanceof AppendEntriesRequestProto
        || message instanceof InstallSnapshotRequestProto) {
      return Status.OK;
    }
    return caller.isStranger
        ? Status.PERMISSION_DENIED.withDescription(
            "this replica does not know the sender as the member that it says it is")
        : Status.UNAVAILABLE.withDescription("this replica is not admitted to its group yet");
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
      NewConnection.calls(connection);
      if (sender.isProven() && (sender.may(Right.READ) || PortGuard.this.isMember(sender))) {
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
      ByteString claimed = request.getRequestorId();
      Connected now = groups.get(request.getRaftGroupId().getId());
      if (now == null || claimed.isEmpty()) {
        return false;
      } else if (!now.isFrom(claimed, sender)) {
        isStranger = true;
        return false;
      }
      isKnown();
      return true;
    }

    /* It changes nothing. Ratis says no, and the leader adds that the sender was removed. */
    boolean isPreVoteOfOutsider(RequestVoteRequestProto vote) {
      Connected group = groups.get(vote.getServerRequest().getRaftGroupId().getId());
      return vote.getPreVote()
          && sender.isProven()
          && group != null
          && group.identities.isUnknown(vote.getServerRequest().getRequestorId().toStringUtf8());
    }

    /* Of Kvorum's own service, which looks itself at what is said. */
    void asks() {
      if (!known && (!sender.isProven() || PortGuard.this.isMember(sender))) {
        isKnown();
      }
    }
  }

  private boolean mayPass(Object message, Caller caller) {
    if (message instanceof AppendEntriesRequestProto append) {
      return caller.isMember(append.getServerRequest())
          && eligibilities.of(append.getServerRequest()).mayFollow(append.getLeaderTerm());
    } else if (message instanceof InstallSnapshotRequestProto part) {
      return caller.isMember(part.getServerRequest())
          && eligibilities.of(part.getServerRequest()).mayFollow(part.getLeaderTerm());
    } else if (message instanceof RequestVoteRequestProto vote) {
      VotingEligibility eligibility = eligibilities.of(vote.getServerRequest());
      return (caller.isPreVoteOfOutsider(vote) || caller.isMember(vote.getServerRequest()))
          && eligibility.hasAsked(vote.getServerRequest().getRequestorId().toStringUtf8())
          && (vote.getPreVote()
              ? eligibility.mayEncourage(vote.getCandidateTerm())
              : eligibility.mayVote(vote.getCandidateTerm()));
    } else if (message instanceof StartLeaderElectionRequestProto start) {
      return caller.isMember(start.getServerRequest())
          && eligibilities.of(start.getServerRequest()).isComplete();
    } else if (message instanceof ReadIndexRequestProto read) {
      return caller.isMember(read.getServerRequest());
    }
    caller.asks();
    return true;
  }
}
