// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.raft.internal.member.Eligibilities;
import io.kvorum.raft.internal.member.GuardedServices;
import io.kvorum.raft.internal.member.Handshake;
import io.kvorum.raft.internal.member.Identities;
import io.kvorum.raft.internal.member.KnownMembers;
import io.kvorum.raft.internal.member.NodeChecks;
import io.kvorum.raft.internal.member.PortGuard;
import io.kvorum.raft.internal.member.VoteGate;
import io.kvorum.raft.internal.member.VotingEligibility;
import io.kvorum.raft.internal.protocol.Addressed;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.ratis.Appenders;
import io.kvorum.raft.internal.ratis.AppendsInTurn;
import io.kvorum.raft.internal.ratis.Followers;
import io.kvorum.raft.internal.ratis.GroupMembers;
import io.kvorum.raft.internal.ratis.GroupServer;
import io.kvorum.raft.internal.ratis.Heartbeats;
import io.kvorum.raft.internal.ratis.RaftConnections;
import io.kvorum.raft.internal.ratis.RatisVoter;
import io.kvorum.raft.internal.ratis.Roster;
import io.kvorum.raft.internal.rpc.Keepalive;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.rpc.RpcServer;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.tls.Dialling;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.internal.tls.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;

/**
 * The port of a node: the Raft server behind it, its access control, and the connections to the
 * other nodes. All groups of the node share it. Thread-safe.
 */
public final class RaftPort {

  private static final Duration MAX_APPEND_WAIT = Duration.ofSeconds(30);

  private final ServerProperties properties;
  private final RaftServer raft;
  private final Hosted hosted;
  private final PortGuard guard;
  private final GroupCalls calls;
  private final Followers followers;
  private final Heartbeats heartbeats;
  private final GroupSeat first;
  private final Runnable releaseHost;
  private final NodeChecks checks = new NodeChecks();
  private final ClientId client = ClientId.randomId();

  /* The groups by their ids, and the parts that route their messages. */
  private record Hosted(
      UUID first,
      Map<UUID, HostedGroup> groups,
      Map<UUID, GroupServer> servers,
      AppendsInTurn appends,
      Eligibilities eligibilities) {

    VotingEligibility begin(RaftGroupId id, HostedGroup group, ReplicaIdentity identity) {
      groups.put(id.getUuid(), group);
      appends.add(id, group);
      return eligibilities.begin(id, identity::history);
    }

    void connect(RaftGroupId id, GroupServer server) {
      servers.put(id.getUuid(), server);
      appends.connect(id, server);
    }

    boolean isAlone() {
      return servers.values().stream().allMatch(server -> server.others().isEmpty());
    }

    void end(RaftGroupId id) {
      eligibilities.end(id);
      servers.remove(id.getUuid());
      groups.remove(id.getUuid());
      appends.remove(id);
    }

    CompletableFuture<PeerAnswer> answer(Addressed addressed, PeerIdentity sender) {
      HostedGroup group = groups.get(addressed.group() == null ? first : addressed.group());
      return group == null
          ? CompletableFuture.completedFuture(
              new PeerAnswer.Refused(Refusal.UNAVAILABLE, "this node does not host the group"))
          : group.answer(addressed.request(), sender);
    }
  }

  private RaftPort(Host host, HostedGroup group, Opened opened) throws IOException {
    NodeSettings settings = host.settings();
    int unused = ListenAddress.probe(settings.bound()); // Ratis says only that it could not start
    RaftGroup raftGroup = settings.raftGroup();
    RaftGroupId id = raftGroup.getGroupId();
    this.hosted =
        new Hosted(
            id.getUuid(),
            new ConcurrentHashMap<>(),
            new ConcurrentHashMap<>(),
            new AppendsInTurn(MAX_APPEND_WAIT.toMillis()),
            new Eligibilities());
    ReplicaIdentity identity = host.directory().identity();
    VotingEligibility eligibility = hosted.begin(id, group, identity);
    if (settings.keepsLearners()) {
      eligibility.outliveRemoval();
    }
    this.calls = new GroupCalls(settings);
    this.guard = new PortGuard(RpcServer.SERVICE, hosted.eligibilities());
    this.followers = new Followers();
    this.heartbeats =
        new Heartbeats(
            followers, hosted.servers()::get, guard::mayPass, settings.electionMin().toMillis());
    RpcServer endpoint =
        RpcServer.of((request, sender) -> answer(request, sender, identity.history()));

    Parameters parameters = new Parameters();
    Transport transport = settings.transport();
    this.releaseHost = transport.serve(settings.self().host());
    AutoCloseable unusedToo = opened.add(releaseHost::run);
    Dialling dialling = transport.dialling();
    Appenders.guard(parameters, hosted.eligibilities(), dialling);
    Appenders.tell(parameters, followers);
    // The last interceptor is asked first.
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) ->
            transport.secure(
                endpoint.addTo(
                    hosted.appends().customize(builder, types).intercept(guard).intercept(calls)),
                RaftSettings.messageBytes(settings)));
    this.properties =
        new ServerProperties(
            RaftSettings.of(settings, host.memory(), host.directory().raft()), hosted::isAlone);
    this.raft =
        opened.add(
            RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(host.id()))
                .setGroup(raftGroup)
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setProperties(properties)
                .setParameters(parameters)
                .setStateMachineRegistry(
                    gid -> hosted.groups().getOrDefault(gid.getUuid(), group).stateMachine())
                .build());
    GroupServer server = new GroupServer(raft, id);
    GroupMembers members = new GroupMembers(raft, raftGroup);
    hosted.connect(id, server);
    raft.start();
    VoteGate gate = openGate(host, group, server, eligibility);
    GuardedServices services = (GuardedServices) raft.getServerRpc();
    host.directory().incarnations().moved().forEach(services::follow);
    PeerLinks links =
        opened.add(
            new PeerLinks(
                host.id(),
                raftGroup,
                members::known,
                dialling,
                RaftSettings.messageBytes(settings),
                RaftSettings.linkTimeout(settings)));
    links.speakFor(identity::history);
    opened.add(heartbeats).start(host.id(), links::ask);
    host.scheduler()
        .every(
            Keepalive.PERIOD_NANOS,
            new RaftConnections(services, hosted.servers().values(), followers)::look);
    this.first = seat(server, members, links, eligibility, gate);
  }

  private VoteGate openGate(
      Host host, HostedGroup group, GroupServer server, VotingEligibility eligibility)
      throws IOException {
    VoteGate gate =
        new VoteGate(
            new RatisVoter(server, group::fail),
            eligibility,
            host.scheduler(),
            host.settings().electionMin());
    hosted.eligibilities().open(RaftGroupId.valueOf(server.group()), gate);
    return gate;
  }

  private CompletableFuture<PeerAnswer> answer(
      Addressed addressed, PeerIdentity sender, @Nullable UUID history) {
    if (history != null && addressed.history() != null && !history.equals(addressed.history())) {
      calls.refused(addressed, sender);
      return CompletableFuture.completedFuture(new PeerAnswer.OtherHistory());
    }
    return addressed.request() instanceof PeerRequest.Heartbeats beats
        ? heartbeats.answer(beats, sender)
        : hosted.answer(addressed, sender);
  }

  private GroupSeat seat(
      GroupServer server,
      GroupMembers members,
      PeerLinks links,
      VotingEligibility eligibility,
      VoteGate gate) {
    Roster roster = new Roster(server, members, followers, links);
    KnownMembers known =
        new KnownMembers(
            server.group(),
            members::known,
            server::isElected,
            eligibility::isComplete,
            links::ask,
            Ticker.SYSTEM);
    return new GroupSeat(
        this, server, members, links, roster, eligibility, gate, new Identities(known));
  }

  /**
   * Listens, for the first group of the node. {@code opened} closes the port again when a later
   * step of the start fails.
   */
  public static RaftPort open(Host host, HostedGroup group, Opened opened) throws IOException {
    return new RaftPort(host, group, opened);
  }

  /** Hears the groups that count this node as a member. */
  public GroupCalls calls() {
    return calls;
  }

  /** The checks of whether the replicas of this node may vote. */
  public NodeChecks checks() {
    return checks;
  }

  /** The handle of the first group. */
  public GroupSeat first() {
    return first;
  }

  /** Adds another group. {@code opened} ends it when a later step of its start fails. */
  public GroupSeat add(Host host, HostedGroup group, Opened opened) throws IOException {
    RaftGroup raftGroup = host.settings().raftGroup();
    RaftGroupId id = raftGroup.getGroupId();
    VotingEligibility eligibility = hosted.begin(id, group, host.directory().identity());
    AutoCloseable unused = opened.add(() -> remove(id.getUuid()));
    begin(raftGroup, RaftSettings.of(host.settings(), host.memory(), host.directory().raft()));
    GroupServer server = new GroupServer(raft, id);
    GroupMembers members = new GroupMembers(raft, raftGroup);
    hosted.connect(id, server);
    VoteGate gate = openGate(host, group, server, eligibility);
    host.directory().incarnations().moved().forEach(this::follow);
    PeerLinks links = opened.add(first.links().inGroup(id.getUuid(), members::known));
    return seat(server, members, links, eligibility, gate);
  }

  private synchronized void begin(RaftGroup group, RaftProperties settings) throws IOException {
    properties.adding(settings);
    try {
      RaftClientReply reply =
          raft.groupManagement(
              GroupManagementRequest.newAdd(
                  client, raft.getId(), CallId.getAndIncrement(), group, false));
      if (!reply.isSuccess()) {
        throw new IOException("the group was not taken in", reply.getException());
      }
    } finally {
      properties.adding(null);
    }
  }

  /**
   * Ends a group and leaves its files. Returns when nothing of Raft uses them any more. The port
   * stays open for the others.
   */
  public void remove(UUID group) throws IOException {
    RaftGroupId id = RaftGroupId.valueOf(group);
    if (hosted.groups().containsKey(group)) {
      guard.disconnect(id);
      hosted.end(id);
      RaftClientReply unused =
          raft.groupManagement(
              GroupManagementRequest.newRemove(
                  client, raft.getId(), CallId.getAndIncrement(), id, false, false));
    }
  }

  /** Whether the node hosts more than its first group. */
  public boolean isShared() {
    return hosted.groups().keySet().stream().anyMatch(id -> !id.equals(hosted.first()));
  }

  /** Ends all groups, and listens no more. */
  public void close() throws IOException {
    releaseHost.run();
    heartbeats.close();
    // Ratis listens until its groups are closed, and logs each append to one of them as an error.
    hosted.groups().keySet().forEach(group -> guard.disconnect(RaftGroupId.valueOf(group)));
    raft.close();
  }

  /** Listens to the messages that the members of a group send for that group. */
  public void connect(UUID group, Handshake handshake, Identities identities) {
    guard.connect(RaftGroupId.valueOf(group), handshake, identities);
  }

  /** Connects to a replica at this address from now on, regardless of the settings and the log. */
  public void follow(String replica, String address) {
    ((GuardedServices) raft.getServerRpc()).follow(replica, address);
  }
}
