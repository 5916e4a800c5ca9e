// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.group.rules.Replication;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. Most of a first hand-over is the JVM's work: it loads and links some 300
 * classes while the group takes no writes. More than half of them are lambdas, which only running
 * the code creates. A class archive holds them only if its training run has led and handed over.
 */
/**
 * Runs Ratis's code of a hand-over ahead of a real one, once in a JVM. Two servers with logs in
 * memory call each other directly: one is elected, writes, and hands over. They open no port and
 * know no node. Their terms are in a temporary folder, which is deleted.
 */
public final class Rehearsal implements RpcType {

  private static final Logger LOG = LoggerFactory.getLogger(Rehearsal.class);
  private static final String SERVERS = "kvorum.rehearsal";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final RaftPeerId FIRST = RaftPeerId.valueOf("kvorum-rehearsal-1");
  private static final RaftPeerId SECOND = RaftPeerId.valueOf("kvorum-rehearsal-2");

  private static @Nullable CompletableFuture<Boolean> outcome; // guarded by the class

  /** Begins the rehearsal unless it has begun. Completes with whether it has worked. */
  static synchronized CompletableFuture<Boolean> once() {
    if (outcome == null) {
      CompletableFuture<Boolean> ended = new CompletableFuture<>();
      Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
      Scheduler.SYSTEM.start(
          "kvorum-rehearsal",
          () -> {
            try {
              ended.complete(run(temporary));
            } finally {
              ended.complete(false);
            }
          });
      outcome = ended;
    }
    return outcome.copy();
  }

  /** False if it has failed, as without a folder to write in. A hand-over is only slower then. */
  static boolean run(Path temporary) {
    try {
      loadOwnClasses();
      Path folder = Files.createTempDirectory(temporary, "kvorum-rehearsal-");
      try {
        new Stage(folder).play();
      } finally {
        DurableFiles.deleteTree(folder);
      }
      return true;
    } catch (IOException
        | ClassNotFoundException
        | ExecutionException
        | TimeoutException
        | RuntimeException e) {
      LOG.debug("the warm-up for leadership transfers failed; the first transfer may be slower", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /* The two servers have neither our appender nor gRPC. */
  private static void loadOwnClasses() throws ClassNotFoundException {
    for (Class<?> host :
        List.of(
            Appender.class,
            AppendRequests.class,
            AppendStream.class,
            Replication.class,
            CatchUp.class,
            DrainLoop.class,
            LogBatch.class)) {
      for (Class<?> type : host.getNestMembers()) {
        Class<?> unused = Class.forName(type.getName(), true, type.getClassLoader());
      }
    }
  }

  @Override
  public String name() {
    return getClass().getName();
  }

  /** Ratis makes this class by its name, as the transport of both servers. */
  @Override
  public ServerFactory newFactory(Parameters parameters) {
    Stage stage = parameters.getNonNull(SERVERS, Stage.class);
    return new ServerFactory() {
      @Override
      public RaftServerRpc newRaftServerRpc(RaftServer server) {
        return stage;
      }

      @Override
      public RpcType getRpcType() {
        return Rehearsal.this;
      }
    };
  }

  /** The two servers, and the way between them. */
  private static final class Stage implements RaftServerRpc {
    private final Path folder;
    private final Deadline deadline = Scheduler.SYSTEM.deadline(TIMEOUT);
    private final ClientId client = ClientId.randomId();
    private final RaftGroup group =
        RaftGroup.valueOf(
            RaftGroupId.randomId(),
            RaftPeer.newBuilder().setId(FIRST).build(),
            RaftPeer.newBuilder().setId(SECOND).build());
    private final Map<RaftPeerId, RaftServer> servers = new ConcurrentHashMap<>();
    private @Nullable StartLeaderElectionReplyProto ordered; // guarded by this

    Stage(Path folder) {
      this.folder = folder;
    }

    void play() throws IOException, InterruptedException, ExecutionException, TimeoutException {
      CompletableFuture<Boolean> firstLeads = new CompletableFuture<>();
      CompletableFuture<Boolean> secondLeads = new CompletableFuture<>();
      try (RaftServer first = build(FIRST, firstLeads);
          RaftServer second = build(SECOND, secondLeads)) {
        first.start();
        second.start();
        StartLeaderElectionReplyProto unused = first.startLeaderElection(orderToFirst());
        boolean unusedToo = await(firstLeads);
        check(await(first.submitClientRequestAsync(write())));
        check(
            await(
                first.transferLeadershipAsync(
                    new TransferLeadershipRequest(
                        client, FIRST, group.getGroupId(), 2, SECOND, TIMEOUT.toMillis()))));
        unusedToo = await(secondLeads);
      }
    }

    private RaftServer build(RaftPeerId id, CompletableFuture<Boolean> leads) throws IOException {
      RaftProperties settings = new RaftProperties();
      RaftConfigKeys.Rpc.setType(settings, new Rehearsal());
      RaftServerConfigKeys.setStorageDir(settings, List.of(folder.resolve(id.toString()).toFile()));
      RaftServerConfigKeys.Log.setUseMemory(settings, true);
      RaftServerConfigKeys.Log.setLogMetadataEnabled(settings, false);
      RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(settings, false);
      RaftServerConfigKeys.setCloseThreshold(settings, RaftSettings.NEVER);
      // Each election is ordered. The idle thread of a former leader ends after such a timeout.
      RaftServerConfigKeys.Rpc.setTimeoutMin(settings, TimeDuration.valueOf(10, TimeUnit.SECONDS));
      RaftServerConfigKeys.Rpc.setTimeoutMax(settings, TimeDuration.valueOf(11, TimeUnit.SECONDS));
      Parameters parameters = new Parameters();
      Stage unused = parameters.put(SERVERS, this, Stage.class);
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(id)
              .setGroup(group)
              .setOption(RaftStorage.StartupOption.FORMAT)
              .setProperties(settings)
              .setParameters(parameters)
              .setStateMachine(
                  new BaseStateMachine() {
                    @Override
                    public void notifyLeaderReady() {
                      leads.complete(true);
                    }
                  })
              .build();
      servers.put(id, server);
      return server;
    }

    private StartLeaderElectionRequestProto orderToFirst() {
      return StartLeaderElectionRequestProto.newBuilder()
          .setServerRequest(
              RaftRpcRequestProto.newBuilder()
                  .setRequestorId(SECOND.toByteString())
                  .setReplyId(FIRST.toByteString())
                  .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group.getGroupId())))
          .setLeaderLastEntry(TermIndexProto.getDefaultInstance())
          .build();
    }

    private RaftClientRequest write() {
      return RaftClientRequest.newBuilder()
          .setClientId(client)
          .setServerId(FIRST)
          .setGroupId(group.getGroupId())
          .setCallId(1)
          .setMessage(Message.EMPTY)
          .setType(RaftClientRequest.writeRequestType())
          .build();
    }

    private <T> T await(CompletableFuture<T> step)
        throws InterruptedException, ExecutionException, TimeoutException {
      return Blocking.get(step, deadline.remainingNanos(), TimeUnit.NANOSECONDS);
    }

    private static void check(RaftClientReply reply) throws IOException {
      if (!reply.isSuccess()) {
        throw new IOException(reply.toString(), reply.getException());
      }
    }

    private RaftServer recipientOf(RaftRpcRequestProto header) {
      return Objects.requireNonNull(servers.get(RaftPeerId.valueOf(header.getReplyId())));
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
      return recipientOf(request.getServerRequest()).requestVote(request);
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
        throws IOException {
      return recipientOf(request.getServerRequest()).appendEntries(request);
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
        throws IOException {
      return recipientOf(request.getServerRequest()).installSnapshot(request);
    }

    /* Ratis may repeat its order, and would warn of the second one. */
    @Override
    public synchronized StartLeaderElectionReplyProto startLeaderElection(
        StartLeaderElectionRequestProto request) throws IOException {
      if (ordered == null) {
        ordered = recipientOf(request.getServerRequest()).startLeaderElection(request);
      }
      return ordered;
    }

    @Override
    public RpcType getRpcType() {
      return new Rehearsal();
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
      return InetSocketAddress.createUnresolved("none", 0);
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {}

    @Override
    public void handleException(RaftPeerId peer, Exception e, boolean reconnect) {}

    @Override
    public void start() {}

    @Override
    public void close() {}
  }
}
