// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.member.Gates;
import io.kvorum.raft.internal.member.VoteGate;
import io.kvorum.raft.internal.raft.RaftVoter.Vote;
import io.kvorum.raft.internal.rpc.GrpcNetwork;
import io.kvorum.raft.internal.rpc.HostNames;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.tls.Dialling;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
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
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.jspecify.annotations.Nullable;

/**
 * The services through which Ratis's server sends to other replicas. Its requests for votes pass
 * the {@link VoteGate}.
 */
public final class GuardedServices implements GrpcServices {

  private final GrpcServicesImpl services;
  private final Gates gates;
  private final Dialling dialling;
  private final BiConsumer<GrpcServicesImpl, RaftPeerId> cut;
  private final Map<UUID, UnknownFieldSet> stamps = new ConcurrentHashMap<>(); // by history
  private final String scope = UUID.randomUUID() + "/";

  // guarded by this
  private final Map<RaftPeerId, String> addresses = new HashMap<>(); // as the log names them
  private final Map<RaftPeerId, String> reached = new HashMap<>(); // to which connections lead
  private final Map<ManagedChannel, RaftPeerId> dialled = new LinkedHashMap<>();
  private boolean started; // until then the log may name older ones

  /**
   * @param builder of Ratis's services, without a way to begin connections
   * @param cut ends Ratis's connections to a peer at once
   */
  public GuardedServices(
      GrpcServicesImpl.Builder builder,
      Gates gates,
      Dialling dialling,
      BiConsumer<GrpcServicesImpl, RaftPeerId> cut) {
    this.cut = cut;
    this.services = builder.setServerSslContextForClient(dialling.toAll()).build();
    this.gates = gates;
    this.dialling = dialling;
    // Ratis asks the builder again for each connection that it makes.
    dialling.onChange(
        () -> {
          var unused = builder.setServerSslContextForClient(dialling.toAll());
          redialAll();
        });
  }

  /** Ratis's own services, which its appenders need. */
  public GrpcServicesImpl unguarded() {
    return services;
  }

  /** The header of a request that this replica sends, with the id of its history. */
  public RaftRpcRequestProto.Builder stamp(RaftRpcRequestProto header) {
    UUID history = gates.history(SenderFields.group(header));
    return history == null
        ? header.toBuilder()
        : header.toBuilder()
            .setUnknownFields(stamps.computeIfAbsent(history, SenderFields::ofHistory));
  }

  /** To be called before this replica sends the first message as the leader of a group. */
  public void lead(RaftGroupId group) throws IOException {
    gates.gate(group.getUuid()).lead();
  }

  private synchronized @Nullable String addressOf(RaftPeerId replica) {
    return reached.get(replica);
  }

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    VoteGate gate = gates.gate(SenderFields.group(request.getServerRequest()));
    RaftRpcRequestProto.Builder header = stamp(request.getServerRequest());
    String own = addressOf(RaftPeerId.valueOf(header.getRequestorId()));
    if (own != null) {
      header.mergeUnknownFields(SenderFields.ofAddress(own));
    }
    RequestVoteRequestProto signed = request.toBuilder().setServerRequest(header).build();
    Vote vote =
        gate.ask(
            SenderFields.read(signed),
            sent -> {
              RequestVoteReplyProto reply =
                  services.requestVote(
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
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return services.startLeaderElection(
        request.toBuilder().setServerRequest(stamp(request.getServerRequest())).build());
  }

  @Override
  public RaftServerAsynchronousProtocol async() {
    return services.async();
  }

  @Override
  public void handleException(RaftPeerId serverId, Exception e, boolean reconnect) {
    services.handleException(serverId, e, reconnect);
  }

  @Override
  public void notifyNotLeader(RaftGroupId groupId) {
    services.notifyNotLeader(groupId);
  }

  /*
   * The address is for Ratis's connections alone; the address in the log stays as it is. For each
   * replica Ratis keeps the first address that it was given, which comes from this start's
   * settings. A replica that has left the group and comes back elsewhere, under its old name, would
   * never be reached.
   */
  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    services.addRaftPeers(
        peers.stream()
            .map(
                peer ->
                    RaftPeer.newBuilder(peer)
                        .setAddress(HostNames.target(peer.getAddress(), name(peer.getId())))
                        .build())
            .toList());
    peers.forEach(this::follow);
  }

  private synchronized void follow(RaftPeer peer) {
    reached.putIfAbsent(peer.getId(), peer.getAddress());
    String before = addresses.put(peer.getId(), peer.getAddress());
    if (started
        && gates.areComplete()
        && before != null
        && !before.equals(peer.getAddress())
        && !peer.getAddress().equals(reached.get(peer.getId()))) {
      reached.put(peer.getId(), peer.getAddress());
      HostNames.move(name(peer.getId()), peer.getAddress());
      redial(peer.getId());
    }
  }

  /** Connects to a replica at this address from now on, regardless of the settings and the log. */
  public synchronized void follow(String replica, String address) {
    RaftPeerId id = RaftPeerId.valueOf(replica);
    if (!address.equals(reached.put(id, address))) {
      HostNames.move(name(id), address);
      redial(id);
    }
  }

  /** Where a replica is reached: the settings may name a newer address than the log does. */
  public synchronized String address(RaftPeer peer) {
    return reached.getOrDefault(peer.getId(), peer.getAddress());
  }

  /** A connection of its own to a replica. The connection is shut down if it dies silently. */
  public synchronized ManagedChannel dial(RaftPeer peer, int longestAnswer) {
    String address = address(peer);
    ManagedChannel channel = GrpcNetwork.channel(address, longestAnswer, dialling.to(address));
    dialled.put(channel, peer.getId());
    return channel;
  }

  /** The connections to a replica that {@link #dial} has made and that are open, oldest first. */
  public synchronized List<ManagedChannel> dialled(RaftPeerId peer) {
    dialled.keySet().removeIf(ManagedChannel::isShutdown);
    return dialled.keySet().stream().filter(channel -> peer.equals(dialled.get(channel))).toList();
  }

  /**
   * A connection that begins as Ratis's next connection to a replica would, and takes no messages.
   */
  public synchronized ManagedChannel dialForPing(RaftPeerId peer) {
    return GrpcNetwork.channel(Objects.requireNonNull(reached.get(peer)), 0, dialling.toAll());
  }

  private synchronized void redialAll() {
    addresses.keySet().forEach(this::redial);
  }

  private String name(RaftPeerId peer) {
    return scope + peer;
  }

  /** Replaces Ratis's connections to a replica; does not wait. */
  public void redial(RaftPeerId peer) {
    // the old connections have some seconds to end, and the caller none
    Scheduler.SYSTEM.start(
        "kvorum-dials-" + peer,
        () -> services.handleException(peer, new IOException("is made anew"), true));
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
    synchronized (this) {
      started = true;
    }
    services.start();
  }

  @Override
  public void close() throws IOException {
    List<RaftPeerId> peers;
    synchronized (this) {
      reached.keySet().forEach(peer -> HostNames.move(name(peer), null));
      peers = addresses.keySet().stream().filter(peer -> !peer.equals(services.getId())).toList();
    }
    // An appender has two streams, and Ratis forgets one when the follower ends the other. It would
    // wait 3 s for the end of that stream.
    peers.forEach(peer -> cut.accept(services, peer));
    services.close();
  }
}
