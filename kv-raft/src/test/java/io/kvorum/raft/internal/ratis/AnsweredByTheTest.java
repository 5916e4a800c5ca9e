// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.io.IOException;
import java.lang.reflect.Proxy;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Ratis's transport, but requests for votes go to the {@link Voter} in the parameters, and appends
 * fail.
 */
public final class AnsweredByTheTest implements RpcType {

  interface Voter {
    boolean grants(RequestVoteRequestProto request) throws IOException;
  }

  static void install(RaftProperties settings, Parameters parameters, Voter voter) {
    RaftConfigKeys.Rpc.setType(settings, new AnsweredByTheTest());
    parameters.put("voter", voter, Voter.class);
  }

  @Override
  public String name() {
    return getClass().getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    Voter voter = parameters.getNonNull("voter", Voter.class);
    return new GrpcFactory(parameters) {
      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        GrpcServices real = super.newRaftServerRpc(server);
        return (GrpcServices)
            Proxy.newProxyInstance(
                GrpcServices.class.getClassLoader(),
                new Class<?>[] {GrpcServices.class},
                (proxy, method, arguments) ->
                    switch (method.getName()) {
                      case "requestVote" -> answer((RequestVoteRequestProto) arguments[0], voter);
                      case "appendEntries" -> throw new IOException("no follower answers");
                      default -> method.invoke(real, arguments);
                    });
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        return LogAppender.newLogAppenderDefault(server, leader, follower); // uses the proxy
      }
    };
  }

  private static RequestVoteReplyProto answer(RequestVoteRequestProto request, Voter voter)
      throws IOException {
    return RequestVoteReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setReplyId(request.getServerRequest().getReplyId())
                .setSuccess(voter.grants(request)))
        .setTerm(request.getCandidateTerm())
        .build();
  }
}
