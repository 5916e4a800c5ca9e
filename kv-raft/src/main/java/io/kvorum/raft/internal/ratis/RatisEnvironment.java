// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.RpcServer;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ListenAddress;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.node.resources.PeerContacts;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.db.BlockCache;
import io.kvorum.store.rocks.db.RocksLibrary;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;

/** Ratis, gRPC and RocksDB. */
public final class RatisEnvironment implements Environment {

  private static final long CLOSE_SECONDS = 10;

  public RatisEnvironment() {
    HostProcess.protect();
  }

  @Override
  public void checkLibraries() {
    RatisVersion.check(RatisEnvironment.class.getClassLoader());
    RocksLibrary.load();
  }

  @Override
  public Network network(Transport transport) {
    return new GrpcNetwork(transport.dialling());
  }

  @Override
  public Raft raft(NodeContext context, Network network, Inbox inbox) {
    return new RatisServer(context, ((GrpcNetwork) network).dialling(), inbox);
  }

  @Override
  public CheckpointableStore store(Path directory, StoreOptions options) {
    return RocksMvccStore.open(directory, options);
  }

  @Override
  public Stores stores(StoreOptions options) {
    return new RocksStores(BlockCache.of(options));
  }

  /** How often the logs of this process were fsynced, as Ratis counts it. */
  public static long logSyncs() {
    MetricRegistries registries = MetricRegistries.global();
    long sum = 0;
    for (MetricRegistryInfo info : registries.getMetricRegistryInfos()) {
      Optional<RatisMetricRegistry> registry = registries.get(info);
      if (registry.isPresent() && info.getMetricsComponentName().equals("log_worker")) {
        sum += registry.get().counter(SegmentedRaftLogMetrics.RAFT_LOG_FLUSH_COUNT).getCount();
      }
    }
    return sum;
  }

  private record RocksStores(BlockCache cache) implements Stores {
    @Override
    public CheckpointableStore open(Path directory, StoreOptions options) {
      return RocksMvccStore.open(directory, options, cache);
    }

    @Override
    public Stores lean() {
      return new RocksStores(cache.lean());
    }

    @Override
    public void close() {
      cache.close();
    }
  }

  @Override
  public Listening listen(GroupSettings settings, PeerContacts calls, RpcServer.Handler requests) {
    PeerAddress bound = settings.node().bound();
    var _ = ListenAddress.probe(bound);
    int longest = settings.messageBytes();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(bound.host(), bound.port()))
            .withOption(ChannelOption.SO_REUSEADDR, true)
            .maxInboundMessageSize(longest)
            .addService(
                ServerServiceDefinition.builder(RaftServerProtocolServiceGrpc.SERVICE_NAME)
                    .addMethod(
                        RaftServerProtocolServiceGrpc.getAppendEntriesMethod(),
                        RatisEnvironment::readOne)
                    .addMethod(
                        RaftServerProtocolServiceGrpc.getRequestVoteMethod(),
                        RatisEnvironment::readOne)
                    .build())
            .intercept(new CallTap(calls));
    RpcServer endpoint = RpcServer.of(requests);
    try {
      Server server =
          settings.node().transport().secure(endpoint.addTo(builder), longest).build().start();
      return () -> close(server);
    } catch (IOException e) {
      throw ListenAddress.taken(bound, e);
    }
  }

  private static <Q, A> ServerCall.Listener<Q> readOne(ServerCall<Q, A> call, Metadata headers) {
    call.request(1);
    return new ServerCall.Listener<>() {};
  }

  private static void close(Server server) {
    try {
      // A port that is still open after this fails the start as an address in use.
      var _ = server.shutdownNow().awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
