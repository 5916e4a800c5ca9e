// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.member;

import io.kvorum.raft.tls.Complaints;
import io.kvorum.raft.tls.Newcomer;
import io.kvorum.raft.tls.Right;
import io.kvorum.raft.tls.Speaker;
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
 * replicas use among each other, from members of the group, as far as {@link Admission} allows.
 * Ratis adds its services for clients and administrators to the same port; anybody who reaches it
 * could delete a replica with them.
 */
public final class PortGuard implements ServerInterceptor {

  private static final Logger LOG = LoggerFactory.getLogger(PortGuard.class);

  private final Set<String> services;
  private final Admissions admissions;
  private final Complaints complaints = new Complaints(LOG);
  private final Map<ByteString, Connected> groups = new ConcurrentHashMap<>();

  private record Connected(Greetings greetings, Identities identities) {

    /* Whether this is a member that the speaker may speak for. */
    boolean isFrom(ByteString claimed, Speaker speaker) {
      String name = claimed.toStringUtf8();
      return speaker.isProven() ? identities.isThat(name, speaker) : greetings.knows(name);
    }
  }

  /**
   * @param peerService name of Kvorum's own service
   */
  public PortGuard(String peerService, Admissions admissions) {
    this.services = Set.of(RaftServerProtocolServiceGrpc.SERVICE_NAME, peerService);
    this.admissions = admissions;
  }

  /** Listens to Raft of a group from now on; to be called before its first message must pass. */
  public void connect(RaftGroupId group, Greetings greetings, Identities identities) {
    groups.put(group.toByteString(), new Connected(greetings, identities));
  }

  /** Does not listen to a group any more. */
  public void disconnect(RaftGroupId group) {
    groups.remove(group.toByteString());
  }

  /**
   * Whether a message of Raft may pass that came by Kvorum's own service.
   *
   * @param speaker who has sent it
   */
  public boolean mayPass(AppendEntriesRequestProto append, Speaker speaker) {
    Connected group = groups.get(append.getServerRequest().getRaftGroupId().getId());
    return group != null
        && group.isFrom(append.getServerRequest().getRequestorId(), speaker)
        && admissions.of(append.getServerRequest()).mayFollow(append.getLeaderTerm());
  }

  /* Of any group that is here. */
  private boolean isMember(Speaker speaker) {
    return groups.values().stream().anyMatch(group -> group.identities.isMember(speaker));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String service = call.getMethodDescriptor().getServiceName();
    if (service == null || !services.contains(service)) {
      complaints.say(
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
    private final Speaker speaker;

    private boolean known;
    private boolean isStranger;

    Caller(Attributes connection) {
      this.connection = connection;
      this.speaker = Speaker.of(connection);
    }

    /* By its certificate a member or a client is known before it says anything. */
    void begin() {
      Newcomer.calls(connection);
      if (speaker.isProven() && (speaker.may(Right.READ) || PortGuard.this.isMember(speaker))) {
        isKnown();
      }
    }

    private void isKnown() {
      if (!known) {
        known = true;
        Newcomer.isKnown(connection);
      }
    }

    /* Asked for each message: a stream may outlast a removal. */
    boolean isMember(RaftRpcRequestProto request) {
      ByteString claimed = request.getRequestorId();
      Connected now = groups.get(request.getRaftGroupId().getId());
      if (now == null || claimed.isEmpty()) {
        return false;
      } else if (!now.isFrom(claimed, speaker)) {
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
          && speaker.isProven()
          && group != null
          && group.identities.isUnknown(vote.getServerRequest().getRequestorId().toStringUtf8());
    }

    /* Of Kvorum's own service, which looks itself at what is said. */
    void asks() {
      if (!known && (!speaker.isProven() || PortGuard.this.isMember(speaker))) {
        isKnown();
      }
    }
  }

  private boolean mayPass(Object message, Caller caller) {
    if (message instanceof AppendEntriesRequestProto append) {
      return caller.isMember(append.getServerRequest())
          && admissions.of(append.getServerRequest()).mayFollow(append.getLeaderTerm());
    } else if (message instanceof InstallSnapshotRequestProto part) {
      return caller.isMember(part.getServerRequest())
          && admissions.of(part.getServerRequest()).mayFollow(part.getLeaderTerm());
    } else if (message instanceof RequestVoteRequestProto vote) {
      Admission admission = admissions.of(vote.getServerRequest());
      return (caller.isPreVoteOfOutsider(vote) || caller.isMember(vote.getServerRequest()))
          && admission.hasAsked(vote.getServerRequest().getRequestorId().toStringUtf8())
          && (vote.getPreVote()
              ? admission.mayEncourage(vote.getCandidateTerm())
              : admission.mayVote(vote.getCandidateTerm()));
    } else if (message instanceof StartLeaderElectionRequestProto start) {
      return caller.isMember(start.getServerRequest())
          && admissions.of(start.getServerRequest()).isComplete();
    } else if (message instanceof ReadIndexRequestProto read) {
      return caller.isMember(read.getServerRequest());
    }
    caller.asks();
    return true;
  }
}
