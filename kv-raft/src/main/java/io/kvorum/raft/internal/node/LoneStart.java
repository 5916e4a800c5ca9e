// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.member.PeerIncarnations;
import io.kvorum.raft.internal.protocol.Addressed;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.rpc.RpcServer;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The start of a replica whose settings name it alone, at a fixed address. An empty directory may
 * be that of a new group, or replace the lost disk of a group that has grown since. So the replica
 * listens for a while before it writes anything: a group that misses a member keeps calling it.
 */
public final class LoneStart {

  private static final Logger LOG = LoggerFactory.getLogger(LoneStart.class);

  /* A connection attempt that began while the host was down is repeated within two seconds. */
  private static final long SHORTEST_WAIT_MILLIS = 3_000;
  private static final long LONGEST_WAIT_MILLIS = 30_000;
  private static final int ELECTION_TIMEOUTS = 3;
  private static final long CLOSE_SECONDS = 10;

  private final NodeSettings settings;
  private final GroupCalls calls;
  private final CompletableFuture<List<String>> members = new CompletableFuture<>();
  private volatile @Nullable String caller;

  private LoneStart(NodeSettings settings) {
    this.settings = settings;
    this.calls = new GroupCalls(settings);
  }

  /**
   * The settings with which the replica starts: the given ones, or those that join a group.
   *
   * @throws UnavailableException if a group calls, and does not tell where it is or may not be
   *     joined
   */
  public static NodeSettings resolve(NodeSettings settings) {
    List<String> group =
        ReplicaIdentity.find(settings.dataDir())
            .map(ReplicaIdentity::calledBy)
            .orElseGet(() -> new LoneStart(settings).listen());
    return group.isEmpty() ? settings : settings.calledBy(group);
  }

  /**
   * Prepares the directory of a closed lone founder to join the group that has called it. The
   * node-local store stays. Durable on return.
   *
   * @param isEmpty whether the founder has acknowledged no write
   * @throws io.kvorum.api.StoreFailedException if it has; its data stay, and it starts no more
   */
  public static void giveUp(NodeSettings settings, GroupCalls.Call call, boolean isEmpty) {
    try (DataDirectory directory = DataDirectory.open(settings)) {
      directory.identity().fence(call.caller()); // half of a directory must not start either
      if (!isEmpty) {
        throw directory.identity().fenced(call.caller());
      }
      DurableFiles.deleteTree(directory.store());
      DurableFiles.deleteTree(directory.raft());
      PeerIncarnations.forget(directory.root());
      directory.identity().beginToJoin(call.addresses());
    } catch (IOException e) {
      throw DataDirectory.unusable(settings.dataDir(), e);
    }
    LOG.warn(
        "{}: {} counts this replica as a member, and nothing was written here: it joins that group at {}",
        settings.self().id(),
        call.caller(),
        call.addresses());
  }

  private List<String> listen() {
    calls.listen(
        () -> true,
        (call, sender) -> {
          called(call.caller(), call.addresses(), sender);
          return true;
        });
    long millis =
        Math.min(
            Math.max(ELECTION_TIMEOUTS * settings.electionMax().toMillis(), SHORTEST_WAIT_MILLIS),
            LONGEST_WAIT_MILLIS);
    Server server = open();
    try {
      List<String> found = await(millis);
      if (found.isEmpty() && caller != null) {
        found = await(Math.max(millis, settings.requestTimeout().toMillis()));
        if (found.isEmpty()) {
          throw new UnavailableException(
              "replica "
                  + settings.self().id()
                  + " has an empty directory, and replica "
                  + caller
                  + " counts it as a member of a group that exists; start it with seeds(\"host:port\"), the addresses of the members",
              null);
        }
      }
      return found;
    } finally {
      close(server);
    }
  }

  private List<String> await(long millis) {
    return members.copy().completeOnTimeout(List.of(), millis, TimeUnit.MILLISECONDS).join();
  }

  /* A member need not have the right to join. Without it, it prevents a founding and no more. */
  private void called(String by, List<String> addresses, PeerIdentity sender) {
    caller = by;
    if (!addresses.isEmpty() && GroupCalls.isBelieved(sender) && members.complete(addresses)) {
      LOG.warn(
          "{}: the data directory is empty, and {} counts this replica as a member: it joins that group at {}",
          settings.self().id(),
          by,
          addresses);
    }
  }

  private Server open() {
    Member self = settings.self();
    int unused = ListenAddress.probe(self);
    int longest = RaftSettings.messageBytes(settings);
    NettyServerBuilder server =
        NettyServerBuilder.forAddress(new InetSocketAddress(self.host(), self.port()))
            .withOption(ChannelOption.SO_REUSEADDR, true)
            .maxInboundMessageSize(longest)
            .addService(
                ServerServiceDefinition.builder(RaftServerProtocolServiceGrpc.SERVICE_NAME)
                    .addMethod(
                        RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), LoneStart::readOne)
                    .addMethod(
                        RaftServerProtocolServiceGrpc.getRequestVoteMethod(), LoneStart::readOne)
                    .build())
            .intercept(calls);
    RpcServer endpoint = RpcServer.of(this::answer);
    try {
      return settings.transport().secure(endpoint.addTo(server), longest).build().start();
    } catch (IOException e) {
      throw ListenAddress.taken(self, e);
    }
  }

  private static <Q, A> ServerCall.Listener<Q> readOne(ServerCall<Q, A> call, Metadata headers) {
    call.request(1);
    return new ServerCall.Listener<>() {};
  }

  /* A member that has just started greets before it asks for votes. Probes come sooner than Ratis's requests. */
  private CompletableFuture<PeerAnswer> answer(Addressed addressed, PeerIdentity sender) {
    PeerRequest request = addressed.group() == null ? addressed.request() : null;
    if (request instanceof PeerRequest.Greeting greeting
        && greeting.remembers()
        && greeting.members().contains(settings.self().id())) {
      called(greeting.asker(), List.of(greeting.address()), sender);
    } else if (request instanceof PeerRequest.TermProbe probe && !probe.asker().isEmpty()) {
      called(probe.asker(), List.of(), sender);
    }
    return CompletableFuture.completedFuture(
        new PeerAnswer.Refused(Refusal.NOT_LEADER, "this replica is starting"));
  }

  private static void close(Server server) {
    try {
      // A port that is still open after this fails the start as an address in use.
      boolean unused = server.shutdownNow().awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
