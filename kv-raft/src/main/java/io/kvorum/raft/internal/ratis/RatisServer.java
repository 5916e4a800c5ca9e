// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Keepalive;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.net.rpc.RpcServer;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.HostedGroup;
import io.kvorum.raft.internal.node.resources.ListenAddress;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.runtime.HeapSensor;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;

/** The one Ratis server of a node, with all its groups. Thread-safe. */
final class RatisServer implements Environment.Raft {

  private static final Duration MAX_APPEND_WAIT = Duration.ofSeconds(30);

  private final NodeContext node;
  private final RaftConnections connections;
  private final ExecutorService threads;
  private final Environment.Inbox inbox;
  private final PortFilter filter;
  private final Heartbeats heartbeats;
  private final NetworkErrors errors;

  private final AppendSequencer appends = new AppendSequencer(MAX_APPEND_WAIT.toMillis());
  private final Map<UUID, HostedGroup> hosted = new ConcurrentHashMap<>();
  private final Map<UUID, RatisGroup> groups = new ConcurrentHashMap<>();
  private final Followers followers = new Followers(groups::get);
  private final Map<UUID, LogCache> caches = new ConcurrentHashMap<>();
  private final LogBuffers buffers = new LogBuffers();
  private final ClientId client = ClientId.randomId();

  private volatile @Nullable Built built; // with the first group

  private record Built(RaftServer server, ServerProperties properties) {}

  RatisServer(NodeContext node, Dialling dialling, Environment.Inbox inbox) {
    this.node = node;
    this.connections = new RaftConnections(node.id(), dialling);
    this.threads = node.scheduler().onDemand("kvorum-" + node.id() + "-raft");
    this.inbox = inbox;
    this.errors =
        new NetworkErrors(
            node.scheduler(),
            new HeapSensor(),
            new PortProbe(node.settings().bound(), PortProbe.TIMEOUT, threads),
            appends::pollForLostEnd);
    this.filter = new PortFilter(RpcServer.SERVICE, inbox.gates());
    this.heartbeats =
        new Heartbeats(
            followers,
            groups::get,
            filter::mayPass,
            node.settings().electionMin().toMillis(),
            node.scheduler());
  }

  @Override
  public RatisGroup add(NodeContext context, HostedGroup group) throws IOException {
    GroupSettings settings = context.group();
    RaftGroupId id = RaftGroupId.valueOf(settings.id());
    RaftGroup members =
        RaftGroup.valueOf(id, settings.members().stream().map(RatisServer::peer).toList());
    RaftProperties properties =
        RaftSettings.of(settings, context.memory(), context.directory().raft());
    // Ratis would refuse other members than at an earlier start. A newcomer asks for today's.
    Files.deleteIfExists(context.directory().log(settings).resolve("raft-meta.bootstrap"));
    hosted.put(id.getUuid(), group);
    appends.add(id, group.stateMachine()::beforePart);
    boolean isFirst = built == null;
    if (isFirst) {
      built = build(members, properties, group);
    } else {
      begin(members, properties);
    }
    RatisGroup added = new RatisGroup(server(), id, members.getPeer(server().getId()), followers);
    groups.put(id.getUuid(), added);
    added.attach(
        () -> inbox.gates().updateTimer(id.getUuid()),
        new DivergenceNote(context.directory().root()));
    appends.connect(id, added.steps());
    if (isFirst) {
      server().start();
      node.scheduler()
          .every(
              LogCache.POLL_NANOS,
              () -> LogCache.poll(caches.values(), node.memory().segmentCache()));
    }
    added.started(group::fail);
    context
        .scheduler()
        .every(
            RatisThreads.POLL_NANOS,
            new RatisThreads(added.division(), group.stateMachine(), context.scheduler())::poll);
    RatisInternals.evictOn(threads, added.log());
    if (!isFirst) { // the first group has longer entries, and its buffer is budgeted
      buffers.share(added.division().getRaftLog());
    }
    caches.put(
        id.getUuid(), new LogCache(added.division(), group.stateMachine().checkpointer()::stored));
    return added;
  }

  private static RaftPeer peer(PeerAddress member) {
    return RaftPeer.newBuilder().setId(member.id()).setAddress(member.address()).build();
  }

  private Built build(RaftGroup members, RaftProperties settings, HostedGroup first)
      throws IOException {
    var _ = ListenAddress.probe(node.settings().bound()); // Ratis says only that it could not start
    Parameters parameters = new Parameters();
    new Appenders.Shared(inbox.gates(), connections, followers, threads, node.scheduler())
        .putInto(parameters);
    RpcServer endpoint = new RpcServer(inbox.callers()::accept);
    // The last interceptor is asked first.
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) ->
            node.settings()
                .transport()
                .secure(
                    endpoint.addTo(
                        appends
                            .customize(builder, types)
                            .intercept(filter)
                            .intercept(new CallTap(inbox.calls()))
                            .addTransportFilter(errors)
                            .intercept(errors)
                            .intercept(new QuickAppends(this::takeAtOnce, threads)),
                        QuickAppends.METHOD),
                    node.group().messageBytes()));
    ServerProperties properties =
        new ServerProperties(
            settings, () -> groups.values().stream().allMatch(group -> group.others().isEmpty()));
    return new Built(
        RaftServer.newBuilder()
            .setServerId(RaftPeerId.valueOf(node.id()))
            .setGroup(members)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setProperties(properties)
            .setParameters(parameters)
            .setStateMachineRegistry(id -> hosted.getOrDefault(id.getUuid(), first).stateMachine())
            .build(),
        properties);
  }

  private boolean takeAtOnce(AppendEntriesRequestProto append, Runnable handling) {
    return !inbox.calls().isListening() && appends.atOnce(append, handling);
  }

  private synchronized void begin(RaftGroup group, RaftProperties settings) throws IOException {
    ServerProperties properties = Objects.requireNonNull(built).properties();
    properties.adding(settings);
    try {
      RaftClientReply reply =
          server()
              .groupManagement(
                  GroupManagementRequest.newAdd(
                      client, server().getId(), CallId.getAndIncrement(), group, false));
      if (!reply.isSuccess()) {
        throw new IOException("the Raft server could not add the group", reply.getException());
      }
    } finally {
      properties.adding(null);
    }
  }

  private RaftServer server() {
    return Objects.requireNonNull(built).server();
  }

  @Override
  public void start(Peers nodes) {
    heartbeats.start(node.id(), nodes);
    node.scheduler()
        .every(
            RatisThreads.POLL_NANOS,
            () -> {
              if (!threads.isShutdown()) {
                errors.poll();
              }
            });
    node.scheduler().every(Keepalive.PERIOD_NANOS, () -> connections.poll(peers()));
  }

  private Set<String> peers() {
    Set<String> peers = new HashSet<>(followers.byReplica().keySet()); // newcomers, too
    for (RatisGroup group : groups.values()) {
      if (group.isAlive()) {
        peers.addAll(group.voters().current());
      }
    }
    return peers;
  }

  @Override
  public CompletableFuture<PeerAnswer> answer(PeerRequest.Heartbeats beats, PeerIdentity sender) {
    return heartbeats.answer(beats, sender);
  }

  @Override
  public void follow(String replica, String address) {
    connections.follow(replica, address);
  }

  @Override
  public void remove(UUID group) throws IOException {
    RaftGroupId id = RaftGroupId.valueOf(group);
    Optional.ofNullable(groups.remove(group)).ifPresent(this::watchClose);
    hosted.remove(group);
    caches.remove(group);
    appends.remove(id);
    var _ =
        server()
            .groupManagement(
                GroupManagementRequest.newRemove(
                    client, server().getId(), CallId.getAndIncrement(), id, false, false));
  }

  /* Until the group has stopped, or the node's timer. */
  private void watchClose(RatisGroup group) {
    node.scheduler()
        .later(
            RatisThreads.POLL_NANOS,
            () -> {
              if (!group.hasStopped()) {
                threads.execute(() -> RatisInternals.endFailedUpdater(group.division()));
                watchClose(group);
              }
            });
  }

  @Override
  public void close() throws IOException {
    heartbeats.close();
    caches.clear();
    groups.values().forEach(this::watchClose);
    try {
      if (built != null) {
        server().close();
      }
    } finally {
      threads.shutdown();
    }
  }
}
