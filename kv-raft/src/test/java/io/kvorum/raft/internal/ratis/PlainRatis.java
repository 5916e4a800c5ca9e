// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.TimeDuration;

/** A Ratis server n1 with nothing of Kvorum around it. The test is its leader n2. */
record PlainRatis(RaftServer server, RaftServer.Division division) implements AutoCloseable {

  static final RaftGroupId GROUP = RaftGroupId.randomId();
  static final RaftPeerId SELF = RaftPeerId.valueOf("n1");
  static final ClientId CLIENT = ClientId.randomId();

  /** Settings with which it never stands for election. */
  static RaftProperties settings(Path dir) {
    RaftProperties settings = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(settings, List.of(dir.toFile()));
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(settings, false);
    RaftServerConfigKeys.Log.setLogMetadataEnabled(settings, false);
    RaftServerConfigKeys.Log.StateMachineData.setSync(settings, false);
    RaftServerConfigKeys.Log.setPurgeGap(settings, 1);
    TimeDuration never = TimeDuration.valueOf(10, TimeUnit.MINUTES);
    RaftServerConfigKeys.Rpc.setTimeoutMin(settings, never);
    RaftServerConfigKeys.Rpc.setTimeoutMax(settings, never.multiply(2));
    firstElectionAfter(settings, never);
    GrpcConfigKeys.Server.setHost(settings, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(settings, 0);
    return settings;
  }

  static void firstElectionAfter(RaftProperties settings, TimeDuration wait) {
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(settings, wait);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(settings, wait.multiply(2));
  }

  static PlainRatis start(
      RaftProperties settings, Parameters parameters, StateMachine machine, String... members)
      throws IOException {
    return start(
        settings, parameters, machine, SELF, Stream.of(members).map(PlainRatis::peer).toList());
  }

  static PlainRatis start(
      RaftProperties settings,
      Parameters parameters,
      StateMachine machine,
      RaftPeerId self,
      List<RaftPeer> members)
      throws IOException {
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(self)
            .setGroup(RaftGroup.valueOf(GROUP, members))
            .setProperties(settings)
            .setParameters(parameters)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStateMachine(machine)
            .build();
    server.start();
    return new PlainRatis(server, server.getDivision(GROUP));
  }

  /** No test connects to its address. */
  static RaftPeer peer(String id) {
    return RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:1").build();
  }

  static RaftRpcRequestProto header(String from) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(from))
        .setReplyId(SELF.toByteString())
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString()))
        .build();
  }

  /** Entries of one size, from {@code first} to {@code last}. */
  static List<LogEntryProto> entries(long term, long first, long last) {
    StateMachineLogEntryProto command =
        StateMachineLogEntryProto.newBuilder()
            .setClientId(CLIENT.toByteString())
            .setLogData(ByteString.copyFromUtf8("entry"))
            .build();
    LogEntryProto.Builder entry =
        LogEntryProto.newBuilder().setTerm(term).setStateMachineLogEntry(command);
    return LongStream.rangeClosed(first, last).mapToObj(i -> entry.setIndex(i).build()).toList();
  }

  RaftLog log() {
    return division.getRaftLog();
  }

  /** The directory of the group. */
  Path dir() {
    return division.getRaftStorage().getStorageDir().getRoot().toPath();
  }

  /** Sends entries in their term, and commits none. A new term begins a new file of the log. */
  CompletableFuture<AppendEntriesReplyProto> append(List<LogEntryProto> entries)
      throws IOException {
    return server.appendEntriesAsync(request(entries).build());
  }

  /** The message of {@link #append}. */
  AppendEntriesRequestProto.Builder request(List<LogEntryProto> entries) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(header("n2"))
            .setLeaderTerm(entries.get(0).getTerm())
            .setLeaderCommit(-1)
            .addAllEntries(entries);
    TermIndex previous = log().getTermIndex(entries.get(0).getIndex() - 1);
    if (previous != null) {
      request.setPreviousLog(previous.toProto());
    }
    return request;
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
