// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.member.Gates;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.Executor;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Ratis's transport by gRPC, with {@link Appender} in the place of Ratis's own appender. Ratis
 * makes it by its name, see {@link RpcType#valueOf}.
 */
public final class Appenders implements RpcType {

  private static final String SHARED = "kvorum.appenders";

  /**
   * What the appenders of a node have in common.
   *
   * @param threads for work that may block
   * @param scheduler of the node
   */
  record Shared(
      Gates gates,
      RaftConnections connections,
      Followers followers,
      Executor threads,
      Scheduler scheduler) {

    /** For the server that is built with these parameters. */
    void putInto(Parameters parameters) {
      var _ = parameters.put(SHARED, this, Shared.class);
    }
  }

  @Override
  public String name() {
    return getClass().getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new GrpcFactory(parameters) {
      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        return new GatedServices(
            GrpcServicesImpl.newBuilder()
                .setServer(server)
                .setCustomizer(GrpcConfigKeys.Server.servicesCustomizer(parameters))
                .build(),
            shared().gates(),
            shared().connections());
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        return new Appender(server, state, follower, shared());
      }

      private Shared shared() {
        return parameters.getNonNull(SHARED, Shared.class);
      }
    };
  }
}
