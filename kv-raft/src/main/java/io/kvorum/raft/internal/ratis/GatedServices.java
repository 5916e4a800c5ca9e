// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.member.Gates;
import io.kvorum.raft.internal.group.member.VoteGate;
import io.kvorum.raft.internal.group.raft.RaftVoter.Vote;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;

/**
 * The services through which Ratis's server sends to other replicas. Its requests for votes pass
 * the {@link VoteGate}, and all travel on {@link RaftConnections}. Ratis's own services only
 * listen.
 */
final class GatedServices implements GrpcServices {

  private static final long CALL_SECONDS = 3;

  private final GrpcServicesImpl services;
  private final Gates gates;
  private final RaftConnections connections;
  private final Map<UUID, UnknownFieldSet> stamps = new ConcurrentHashMap<>(); // by history
  private volatile boolean started; // until then the log may name older addresses

  GatedServices(GrpcServicesImpl services, Gates gates, RaftConnections connections) {
    this.services = services;
    this.gates = gates;
    this.connections = connections;
  }

  RaftConnections connections() {
    return connections;
  }

  /** The header of a request that this replica sends, with the id of its history. */
  RaftRpcRequestProto.Builder stamp(RaftRpcRequestProto header) {
    UUID history = gates.history(SenderFields.group(header));
    return history == null
        ? header.toBuilder()
        : header.toBuilder()
            .setUnknownFields(stamps.computeIfAbsent(history, SenderFields::ofHistory));
  }

  private RaftServerProtocolServiceGrpc.RaftServerProtocolServiceBlockingStub recipientOf(
      RaftRpcRequestProto header) {
    return RaftServerProtocolServiceGrpc.newBlockingStub(
            connections.to(header.getReplyId().toStringUtf8(), RaftConnections.Use.ENTRIES))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    VoteGate gate = gates.gate(SenderFields.group(request.getServerRequest()));
    RaftRpcRequestProto.Builder header = stamp(request.getServerRequest());
    String own = connections.address(header.getRequestorId().toStringUtf8());
    if (own != null) {
      header.mergeUnknownFields(SenderFields.ofAddress(own));
    }
    RequestVoteRequestProto signed = request.toBuilder().setServerRequest(header).build();
    Vote vote =
        gate.ask(
            SenderFields.read(signed),
            sent -> {
              RequestVoteReplyProto reply =
                  recipientOf(signed.getServerRequest())
                      .requestVote(
                          sent.leaderSteppedDown()
                              ? SenderFields.withLeaderSteppedDown(signed)
                              : signed);
              return new Vote(
                  reply.getServerReply().getReplyId().toStringUtf8(),
                  reply.getServerReply().getSuccess(),
                  reply.getTerm(),
                  reply.getShouldShutdown() && !gate.eligibility().outlivesRemoval());
            });
    return SenderFields.reply(signed.getServerRequest(), vote);
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) {
    return services.appendEntries(request);
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
    return services.installSnapshot(request);
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(
      StartLeaderElectionRequestProto request) {
    return recipientOf(request.getServerRequest())
        .startLeaderElection(
            request.toBuilder().setServerRequest(stamp(request.getServerRequest())).build());
  }

  @Override
  public RaftServerAsynchronousProtocol async() {
    return services.async();
  }

  @Override
  public void handleException(RaftPeerId serverId, Exception e, boolean reconnect) {
    if (reconnect) {
      connections.redial(serverId.toString());
    }
  }

  @Override
  public void notifyNotLeader(RaftGroupId groupId) {
    services.notifyNotLeader(groupId);
  }

  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    boolean isCurrent = started && gates.areComplete();
    peers.forEach(peer -> connections.named(peer.getId().toString(), peer.getAddress(), isCurrent));
  }

  @Override
  public InetSocketAddress getInetSocketAddress() {
    return services.getInetSocketAddress();
  }

  @Override
  public InetSocketAddress getClientServerAddress() {
    return services.getClientServerAddress();
  }

  @Override
  public InetSocketAddress getAdminServerAddress() {
    return services.getAdminServerAddress();
  }

  @Override
  public RpcType getRpcType() {
    return services.getRpcType();
  }

  @Override
  public void start() throws IOException {
    started = true;
    services.start();
  }

  @Override
  public void close() throws IOException {
    connections.close();
    services.close();
  }
}
