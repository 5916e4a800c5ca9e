// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.TimeDuration;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A real follower, and the test as its leader, whose second stream repeats what the first sent. */
@Timeout(60)
@Tag("slow")
@Tag("gate")
final class AppendSequencerTest {

  private static final RaftGroupId GROUP =
      RaftGroupId.valueOf(UUID.nameUUIDFromBytes("appends".getBytes(UTF_8)));
  private static final RaftPeerId SELF = RaftPeerId.valueOf("n1");
  private static final RaftPeerId LEADER = RaftPeerId.valueOf("n2");
  private static final ClientId CLIENT = ClientId.randomId();
  private static final long TERM = 1_000; // above any the follower may have come to by itself
  private static final String ENDED = "the stream was ended";
  private static final long LONG_MILLIS = 30_000;
  private static final long SHORT_MILLIS = 300;
  private static final AppendSequencer.Parts NO_PARTS = (copy, bytes, last) -> {};

  @TempDir Path dir;

  private final HeldMachine machine = new HeldMachine();

  @SuppressWarnings("NullAway.Init")
  private RaftServer server;

  @SuppressWarnings("NullAway.Init")
  private ManagedChannel channel;

  private long callId;

  @AfterEach
  void stop() throws Exception {
    machine.append.complete(null);
    machine.truncation.complete(null);
    machine.fsync.complete(null);
    channel.shutdownNow();
    server.close();
  }

  @Test
  void twoStreamsDoNotAppendAtOnce() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    machine.append = new CompletableFuture<>();
    CompletableFuture<AppendEntriesReplyProto> first = append();
    machine.appending.get();
    CompletableFuture<AppendEntriesReplyProto> second = append();
    assertWaits(second);
    machine.append.complete(null);
    assertThat(first.get().getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(second.get().getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  /** The control: what Ratis does by itself. When it does not any more, the class can go. */
  @Test
  void withoutItTheSecondOfTwoAppendsFails() throws Exception {
    start(null);
    machine.append = new CompletableFuture<>();
    var _ = append();
    machine.appending.get();
    assertThatThrownBy(() -> append().get()).isInstanceOf(ExecutionException.class);
  }

  @Test
  void aRepeatedEntryIsAnsweredWhenItIsFsynced() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    CompletableFuture<AppendEntriesReplyProto> second = append();
    assertWaits(second);
    assertThat(first).isNotDone();
    machine.fsync.complete(null);
    assertThat(first.get().getMatchIndex()).isZero();
    assertThat(second.get().getMatchIndex()).isZero();
  }

  /** One whose disk is slow must not hold up the others. */
  @Test
  void anotherGroupDoesNotWaitForThisOne() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    CompletableFuture<AppendEntriesReplyProto> second = append();
    assertWaits(second);
    AppendEntriesRequestProto.Builder elsewhere =
        request(TERM, null, entries(TERM, 0, 1)).toBuilder();
    elsewhere.getServerRequestBuilder().getRaftGroupIdBuilder().setId(CLIENT.toByteString());
    Reply<AppendEntriesReplyProto> refused = new Reply<>();
    open(refused).onNext(elsewhere.build());
    assertThatThrownBy(() -> refused.answer.get(LONG_MILLIS, TimeUnit.MILLISECONDS))
        .as("Ratis has been asked, and knows no such group")
        .isInstanceOf(ExecutionException.class);
    assertThat(first).isNotDone();
    assertThat(second).isNotDone();
  }

  /** The control. */
  @Test
  void withoutItARepeatedEntryCountsBeforeItsFsync() throws Exception {
    start(null);
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    AppendEntriesReplyProto second = append().get();
    assertThat(second.getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(second.getMatchIndex()).isZero();
    assertThat(first).isNotDone();
  }

  @Test
  void anFsyncThatDoesNotEndEndsTheStreamAndNotTheFollower() throws Exception {
    start(appends(SHORT_MILLIS, NO_PARTS));
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    Reply<AppendEntriesReplyProto> reply = new Reply<>();
    StreamObserver<AppendEntriesRequestProto> stream = open(reply);
    stream.onNext(request(TERM, null, entries(TERM, 0, 1)));
    stream.onNext(request(TERM, at(TERM, 0), entries(TERM, 1, 1)));
    assertThatThrownBy(reply.answer::get)
        .as("not with an error, of which a leader would not learn where to go on")
        .hasMessageContaining(ENDED);
    machine.fsync.complete(null);
    assertThat(first.get().getMatchIndex()).isZero();
    assertThat(append().get().getMatchIndex()).isZero();
    assertThat(lastIndex()).as("what came behind on the ended stream").isZero();
  }

  @Test
  void anAppendWhoseStreamIsGoneKeepsNobodyWaiting() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    Reply<AppendEntriesReplyProto> gone = new Reply<>();
    StreamObserver<AppendEntriesRequestProto> stream = open(gone);
    stream.onNext(request(TERM, null, entries(TERM, 0, 1)));
    assertWaits(gone.answer);
    ((ClientCallStreamObserver<?>) stream).cancel("the leader has opened another", null);
    CompletableFuture<AppendEntriesReplyProto> next = send(TERM, at(TERM, 0), entries(TERM, 1, 1));
    Awaitility.await().untilAsserted(() -> assertThat(lastIndex()).isEqualTo(1));
    assertThat(first).isNotDone();
    machine.fsync.complete(null);
    assertThat(next.get().getMatchIndex()).isEqualTo(1);
  }

  /** The fsyncs of what is cut off do not count for what takes its place. */
  @Test
  void aRepeatedEntryBehindACutIsAnsweredWhenItIsFsynced() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 3)).get();
    machine.hold();
    CompletableFuture<AppendEntriesReplyProto> tail = send(TERM, at(TERM, 2), entries(TERM, 3, 1));
    machine.fsyncing.get();
    long next = TERM + 1;
    CompletableFuture<AppendEntriesReplyProto> cut = send(next, at(TERM, 0), entries(next, 1, 1));
    CompletableFuture<AppendEntriesReplyProto> repeated =
        send(next, at(TERM, 0), entries(next, 1, 1));
    assertWaits(repeated);
    machine.fsync.complete(null);
    assertThat(cut.get().getMatchIndex()).isEqualTo(1);
    assertThat(repeated.get().getMatchIndex()).isEqualTo(1);
    assertThat(tail.get().getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  /** It would drop what is under way. That it is refused for its old term does not matter here. */
  @Test
  void aPartOfACheckpointWaitsForAppends() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    CompletableFuture<InstallSnapshotReplyProto> part = send(part(TERM - 1, at(TERM - 1, 7)));
    assertWaits(part);
    machine.fsync.complete(null);
    assertThat(part.get().getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
    assertThat(first.get().getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void aLatePartOfADeposedLeaderLeavesTheMembersAlone() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    var _ = append().get();
    LogEntryProto.Builder oldMembers = LogEntryProto.newBuilder().setTerm(TERM - 1);
    oldMembers.getConfigurationEntryBuilder().addPeers(peer(LEADER).getRaftPeerProto());

    InstallSnapshotReplyProto answer =
        send(part(TERM - 1, at(TERM - 1, 7)).toBuilder()
                .setLastRaftConfigurationLogEntryProto(oldMembers)
                .build())
            .get();

    assertThat(answer.getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
    assertThat(server.getDivision(GROUP).getRaftConf().getCurrentPeers()).hasSize(2);
  }

  /** The controls are what Ratis does by itself. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void membersThatComeWithATruncationCount(boolean isControl) throws Exception {
    start(isControl ? null : appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 3)).get();

    send(TERM + 1, at(TERM, 0), List.of(threeMembers(TERM + 1, 1))).get();

    assertMembers(isControl ? 2 : 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void membersBehindARepeatedEntryCount(boolean isControl) throws Exception {
    start(isControl ? null : appends(LONG_MILLIS, NO_PARTS));
    append().get();
    send(TERM, at(TERM, 0), List.of(threeMembers(TERM, 1))).get();

    append().get();

    assertMembers(isControl ? 2 : 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void membersThatCameWithACheckpointCountUntilTheLogReachesThem(boolean isControl)
      throws Exception {
    start(isControl ? null : appends(LONG_MILLIS, NO_PARTS));
    send(part(TERM, at(TERM, 7)).toBuilder()
            .setLastRaftConfigurationLogEntryProto(threeMembers(TERM, 9))
            .build())
        .get();

    append().get();

    assertMembers(isControl ? 2 : 3);
    send(TERM, at(TERM, 0), entries(TERM, 1, 9)).get(); // the log has no such members after all
    assertMembers(2);
  }

  @Test
  void membersBehindACheckpointThatTheLogHoldsCount() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    append().get();
    send(TERM, at(TERM, 0), List.of(threeMembers(TERM, 1))).get();
    LogEntryProto.Builder older = threeMembers(TERM, 0).toBuilder();
    older.getConfigurationEntryBuilder().removePeers(2);

    send(part(TERM, at(TERM, 0)).toBuilder().setLastRaftConfigurationLogEntryProto(older).build())
        .get();

    assertMembers(3);
  }

  private static LogEntryProto threeMembers(long term, long index) {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    for (RaftPeerId id : List.of(SELF, LEADER, RaftPeerId.valueOf("n3"))) {
      entry.getConfigurationEntryBuilder().addPeers(peer(id).getRaftPeerProto());
    }
    return entry.build();
  }

  /* The answer to an append may leave before the follower has returned from it. */
  private void assertMembers(int count) {
    Awaitility.await()
        .untilAsserted(() ->
            assertThat(server.getDivision(GROUP).getRaftConf().getCurrentPeers()).hasSize(count));
  }

  @Test
  void aCheckpointOfWhatTheLogHoldsIsNotInstalledOverIt() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 5)).get();
    assertThat(install(at(TERM, 2))).isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
    assertThat(server.getDivision(GROUP).getRaftLog().getLastCommittedIndex()).isEqualTo(2);
    assertThat(send(TERM, at(TERM, 2), entries(TERM, 3, 3)).get().getMatchIndex()).isEqualTo(5);
  }

  /** So that what came before is fsynced, and what is left of other copies is deleted. */
  @Test
  void aPartOfACheckpointIsToldBeforeRatisGetsIt() throws Exception {
    List<String> told = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> done = new CompletableFuture<>();
    start(
        appends(
            LONG_MILLIS,
            (copy, bytes, last) -> {
              told.add(copy + " " + last);
              done.join();
            }));
    var _ = append().get(); // so the part is not needed
    InstallSnapshotRequestProto.Builder part = part(TERM, at(TERM, 0)).toBuilder();
    part.getSnapshotChunkBuilder().setRequestId("copy").setDone(true);
    CompletableFuture<InstallSnapshotReplyProto> answer = send(part.build());
    Awaitility.await().untilAsserted(() -> assertThat(told).containsExactly("copy true"));
    assertWaits(answer);
    done.complete(null);
    assertThat(answer.get().getResult()).isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

    send(part.setLeaderTerm(TERM - 1).build()).get();
    assertThat(told).as("a late part must not delete the files of a newer copy").hasSize(1);
  }

  /** Ratis would count it as under way for ever, and so never stand or take a copy again. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPartOfAnOvertakenCopyEndsItsStream(boolean isControl) throws Exception {
    start(isControl ? null : appends(LONG_MILLIS, NO_PARTS));
    send(partOf("first", 0)).get();
    send(partOf("first", 1)).get();
    send(partOf("second", 0)).get();

    assertThatThrownBy(send(partOf("first", 2))::get).isInstanceOf(ExecutionException.class);

    assertThat(send(partOf("second", 1)).get().getResult())
        .isEqualTo(InstallSnapshotResult.SUCCESS);
    RatisElection election = new RatisElection(server.getDivision(GROUP));
    assertThat(election.appendsUnderWay()).isEqualTo(isControl ? 1 : 0);
  }

  private InstallSnapshotRequestProto partOf(String copy, int number) {
    InstallSnapshotRequestProto.Builder part = part(TERM, at(TERM, 7)).toBuilder();
    part.getSnapshotChunkBuilder().setRequestId(copy).setRequestIndex(number);
    return part.build();
  }

  /** Newer members are those that a crash has kept from an installation. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPartOfAPurgedCheckpointBringsOnlyNewerMembers(boolean areNewer) throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    send(TERM - 1, null, entries(TERM - 1, 0, 3)).get();
    send(TERM, at(TERM - 1, 2), List.of(threeMembers(TERM, 3))).get();
    RaftLog log = server.getDivision(GROUP).getRaftLog();
    assertThat(log.updateCommitIndex(3, TERM, false)).isTrue();
    Awaitility.await().until(() -> server.getDivision(GROUP).getInfo().getLastAppliedIndex() == 3);
    log.purge(1_024).get(); // Ratis skips a shorter purge
    assertThat(log.getStartIndex()).isEqualTo(3);
    LogEntryProto.Builder two = threeMembers(TERM, areNewer ? 4 : 0).toBuilder();
    two.getConfigurationEntryBuilder().removePeers(2);

    send(part(TERM, at(TERM - 1, 2)).toBuilder().setLastRaftConfigurationLogEntryProto(two).build())
        .get();

    assertMembers(areNewer ? 2 : 3);
  }

  /** A new role would forget them. */
  @Test
  void anOrderToStandWaitsForAppends() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    var _ = appendThatIsHeld();
    Reply<StartLeaderElectionReplyProto> order = new Reply<>();

    RaftServerProtocolServiceGrpc.newStub(channel)
        .startLeaderElection(
            StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderLastEntry(at(TERM, 0))
                .build(),
            order);

    assertWaits(order.answer);
    machine.fsync.complete(null);
    assertThat(order.answer.get().getServerReply().getSuccess()).isTrue();
  }

  /** The control's answer leaves while the fsync of the replacing entry is held. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anEntryThatReplacesAnFsyncedOneIsAnsweredWhenItIsFsynced(boolean isControl)
      throws Exception {
    start(isControl ? null : appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 4)).get();
    machine.truncation = new CompletableFuture<>();
    machine.hold();
    long next = TERM + 1;
    CompletableFuture<AppendEntriesReplyProto> cut = send(next, at(TERM, 0), entries(next, 1, 1));
    Awaitility.await().until(() -> lastIndex() == 1);
    CompletableFuture<AppendEntriesReplyProto> behind =
        send(next, at(next, 1), entries(next, 2, 1));
    assertWaits(behind);
    Awaitility.await().until(() -> lastIndex() == (isControl ? 2 : 1));

    machine.truncation.complete(null);

    if (isControl) {
      assertThat(cut.get().getMatchIndex()).isOne();
    } else {
      assertWaits(cut);
    }
    machine.fsync.complete(null);
    assertThat(behind.get().getMatchIndex()).isEqualTo(2);
  }

  /** Where Ratis counts no appends, as for a member that does not know yet that it is one. */
  @Test
  void aCheckpointOfWhatTheLogHoldsWaitsForItsFsync() throws Exception {
    AppendSequencer appends = appends(LONG_MILLIS, NO_PARTS);
    start(appends);
    appends.connect(
        GROUP,
        logThat(
            new RatisGroup(server, GROUP, null, new Followers()).steps(),
            "appendsUnderWay",
            () -> 0));
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    CompletableFuture<InstallSnapshotReplyProto> part = send(part(TERM, at(TERM, 0)));
    assertWaits(part);
    machine.fsync.complete(null);
    assertThat(first.get().getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(part.get().getResult()).isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
  }

  private static AppendSequencer.Log logThat(
      AppendSequencer.Log log, String name, Supplier<?> says) {
    return (AppendSequencer.Log)
        Proxy.newProxyInstance(
            AppendSequencer.Log.class.getClassLoader(),
            new Class<?>[] {AppendSequencer.Log.class},
            (proxy, method, arguments) ->
                method.getName().equals(name) ? says.get() : method.invoke(log, arguments));
  }

  /** As when the replica closes. Nobody should read a stack trace then. */
  @Test
  void aClosedLogEndsTheStream() throws Exception {
    AppendSequencer appends = appends(LONG_MILLIS, NO_PARTS);
    start(appends);
    appends.connect(
        GROUP,
        logThat(
            new RatisGroup(server, GROUP, null, new Followers()).steps(),
            "lastIndex",
            () -> {
              throw new IllegalStateException("the log is expected to be opened but it is CLOSED");
            }));
    assertThatThrownBy(append()::get).hasMessageContaining(ENDED);
  }

  /** It comes to a wrong address, and must commit nothing before Ratis refuses it. */
  @Test
  void aCheckpointOfAnotherGroupCommitsNothing() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 5)).get();
    InstallSnapshotRequestProto.Builder part = part(TERM, at(TERM, 2)).toBuilder();
    part.getServerRequestBuilder().getRaftGroupIdBuilder().setId(CLIENT.toByteString());
    assertThatThrownBy(send(part.build())::get).isInstanceOf(ExecutionException.class);
    assertThat(server.getDivision(GROUP).getRaftLog().getLastCommittedIndex()).isNegative();
  }

  @Test
  void aCheckpointOfOtherEntriesThanTheLogHoldsIsInstalled() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 5)).get();
    assertThat(install(at(TERM - 1, 2))).isEqualTo(InstallSnapshotResult.SUCCESS);
    assertThat(install(at(TERM, 5))).as("shorter").isEqualTo(InstallSnapshotResult.SUCCESS);
  }

  /** The control. */
  @Test
  void withoutItACheckpointOfWhatTheLogHoldsIsInstalled() throws Exception {
    start(null);
    send(TERM, null, entries(TERM, 0, 5)).get();
    assertThat(install(at(TERM, 2))).isEqualTo(InstallSnapshotResult.SUCCESS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLogThatConflictsWithACheckpointEndsBeforeIt(boolean isControl) throws Exception {
    start(isControl ? null : appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 9)).get();

    send(part(TERM - 1, at(TERM - 1, 5))).get();
    assertThat(lastIndex()).as("a deposed leader changes nothing").isEqualTo(8);
    send(part(TERM + 1, at(TERM + 1, 5))).get();

    assertThat(lastIndex()).isEqualTo(isControl ? 8 : 4);
  }

  @Test
  void membersThatConflictWithThoseOfACheckpointAreTruncated() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    append().get();
    LogEntryProto.Builder members = threeMembers(TERM, 1).toBuilder();
    send(TERM, at(TERM, 0), List.of(members.build())).get();
    InstallSnapshotRequestProto.Builder part = part(TERM + 1, at(TERM + 1, 5)).toBuilder();

    send(part.setLastRaftConfigurationLogEntryProto(members.clearTerm()).build()).get();
    assertThat(lastIndex()).as("the same members may be committed").isOne();
    members.getConfigurationEntryBuilder().removePeers(2);
    send(part.setLastRaftConfigurationLogEntryProto(members).build()).get();

    assertThat(lastIndex()).isZero();
    assertMembers(2);
  }

  @Test
  void anAppendOfAnEarlierTermOrAfterAnotherEntryIsRefused() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM - 1, 0, 3)).get();

    AppendEntriesReplyProto late = send(TERM - 1, at(TERM - 1, 2), entries(TERM - 1, 3, 1)).get();
    assertThat(late.getResult()).isEqualTo(AppendResult.NOT_LEADER);
    assertThat(late.getTerm()).isEqualTo(TERM);
    for (TermIndexProto previous : List.of(at(TERM, 2), at(TERM - 1, 3))) {
      assertThat(send(TERM, previous, entries(TERM, previous.getIndex() + 1, 1)).get().getResult())
          .isEqualTo(AppendResult.INCONSISTENCY);
    }
    assertThat(lastIndex()).isEqualTo(2);
  }

  @Test
  void onlyAConflictTruncatesAndOnlyWhatAnAppendNamesIsCommitted() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    send(TERM, null, entries(TERM, 0, 5)).get();

    Reply<AppendEntriesReplyProto> repeated = new Reply<>();
    open(repeated)
        .onNext(
            request(TERM + 1, at(TERM, 0), entries(TERM, 1, 1)).toBuilder()
                .setLeaderCommit(4)
                .build());
    assertThat(repeated.answer.get().getFollowerCommit()).isOne();
    assertThat(lastIndex()).isEqualTo(4);

    send(TERM + 1, at(TERM, 1), entries(TERM + 1, 2, 1)).get();
    assertThat(server.getDivision(GROUP).getRaftLog().getLastEntryTermIndex().toProto())
        .isEqualTo(at(TERM + 1, 2));
  }

  /* The first part of it: Ratis takes it, or says that it is not needed. */
  private InstallSnapshotResult install(TermIndexProto last) throws Exception {
    return send(part(TERM, last)).get().getResult();
  }

  private CompletableFuture<InstallSnapshotReplyProto> send(InstallSnapshotRequestProto part) {
    Reply<InstallSnapshotReplyProto> reply = new Reply<>();
    RaftServerProtocolServiceGrpc.newStub(channel).installSnapshot(reply).onNext(part);
    return reply.answer;
  }

  private InstallSnapshotRequestProto part(long term, TermIndexProto last) {
    return InstallSnapshotRequestProto.newBuilder()
        .setServerRequest(header())
        .setLeaderTerm(term)
        .setSnapshotChunk(
            InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder().setTermIndex(last))
        .build();
  }

  @Test
  void heartbeatsPassAnAppendThatWaits() throws Exception {
    start(appends(LONG_MILLIS, NO_PARTS));
    CompletableFuture<AppendEntriesReplyProto> first = appendThatIsHeld();
    CompletableFuture<AppendEntriesReplyProto> second = append();
    assertThatCode(() -> send(TERM, null, List.of()).get()).doesNotThrowAnyException();
    assertThat(first).isNotDone();
    assertThat(second).isNotDone();
  }

  @Test
  void theNetworksThreadTakesOnlyWhatWaitsForNothing() throws Exception {
    AppendSequencer appends = appends(LONG_MILLIS, NO_PARTS);
    start(appends);
    RatisGroup group = new RatisGroup(server, GROUP, null, new Followers());
    group.started(failure -> {});
    appends.connect(GROUP, group.steps());
    Predicate<AppendEntriesRequestProto> isTaken = append -> appends.atOnce(append, () -> {});
    AppendEntriesRequestProto next = request(TERM, at(TERM, 0), entries(TERM, 1, 1));
    AppendEntriesRequestProto heartbeat = request(TERM, null, List.of());
    assertThat(heartbeat).as("a term that must be written").matches(isTaken.negate());

    group.voter().enterTerm(TERM);
    append().get();
    Awaitility.await().until(() -> isTaken.test(next) && isTaken.test(heartbeat));
    assertThat(request(TERM, null, entries(TERM, 0, 1))).as("repeated").matches(isTaken.negate());

    machine.hold();
    var _ = send(TERM, at(TERM, 0), entries(TERM, 1, 40));
    machine.fsyncing.get();
    Awaitility.await().until(() -> isTaken.test(heartbeat));
    assertThat(request(TERM, at(TERM, 40), entries(TERM, 41, 1)))
        .as("a slow disk")
        .matches(isTaken.negate());

    assertWaits(send(TERM, at(TERM, 0), entries(TERM, 1, 1)));
    Awaitility.await().until(() -> !isTaken.test(heartbeat)); // the turn is taken
  }

  private static AppendSequencer appends(long maxWaitMillis, AppendSequencer.Parts parts) {
    AppendSequencer appends = new AppendSequencer(maxWaitMillis);
    appends.add(GROUP, parts);
    return appends;
  }

  private void start(@Nullable AppendSequencer appends) throws Exception {
    RaftProperties properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(dir.toFile()));
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    TimeDuration never = TimeDuration.valueOf(10, TimeUnit.MINUTES);
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, never);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, never.multiply(2));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, never);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, never.multiply(2));
    GrpcConfigKeys.Server.setPort(properties, 0);
    Parameters parameters = new Parameters();
    if (appends != null) {
      GrpcConfigKeys.Server.setServicesCustomizer(parameters, appends);
    }
    server =
        RaftServer.newBuilder()
            .setServerId(SELF)
            .setGroup(RaftGroup.valueOf(GROUP, peer(SELF), peer(LEADER)))
            .setProperties(properties)
            .setParameters(parameters)
            .setOption(RaftStorage.StartupOption.FORMAT)
            .setStateMachine(machine)
            .build();
    if (appends != null) {
      appends.connect(GROUP, new RatisGroup(server, GROUP, null, new Followers()).steps());
    }
    server.start();
    int port = server.getServerRpc().getInetSocketAddress().getPort();
    channel = ManagedChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  /* Nobody connects to these. */
  private static RaftPeer peer(RaftPeerId id) {
    return RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:1").build();
  }

  private long lastIndex() throws IOException {
    return server.getDivision(GROUP).getRaftLog().getLastEntryTermIndex().getIndex();
  }

  private static void assertWaits(CompletableFuture<?> answer) {
    assertThatThrownBy(() -> answer.get(SHORT_MILLIS, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
  }

  /* It is in the log, and its fsync is under way until the test says so. */
  private CompletableFuture<AppendEntriesReplyProto> appendThatIsHeld() throws Exception {
    machine.hold();
    CompletableFuture<AppendEntriesReplyProto> append = append();
    machine.fsyncing.get();
    return append;
  }

  private CompletableFuture<AppendEntriesReplyProto> append() {
    return send(TERM, null, entries(TERM, 0, 1));
  }

  private static List<LogEntryProto> entries(long term, long first, int count) {
    List<LogEntryProto> entries = new ArrayList<>();
    for (long index = first; index < first + count; index++) {
      entries.add(
          LogEntryProto.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder()
                      .setClientId(CLIENT.toByteString())
                      .setLogData(ByteString.copyFromUtf8("entry")))
              .build());
    }
    return entries;
  }

  private static TermIndexProto at(long term, long index) {
    return TermIndexProto.newBuilder().setTerm(term).setIndex(index).build();
  }

  /* Each call is a stream of its own. */
  private CompletableFuture<AppendEntriesReplyProto> send(
      long term, @Nullable TermIndexProto previous, List<LogEntryProto> entries) {
    Reply<AppendEntriesReplyProto> reply = new Reply<>();
    open(reply).onNext(request(term, previous, entries));
    return reply.answer;
  }

  private StreamObserver<AppendEntriesRequestProto> open(Reply<AppendEntriesReplyProto> reply) {
    return RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(reply);
  }

  private AppendEntriesRequestProto request(
      long term, @Nullable TermIndexProto previous, List<LogEntryProto> entries) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(header())
            .setLeaderTerm(term)
            .setLeaderCommit(-1)
            .addAllEntries(entries);
    if (previous != null) {
      request.setPreviousLog(previous);
    }
    return request.build();
  }

  private RaftRpcRequestProto header() {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(LEADER.toByteString())
        .setReplyId(SELF.toByteString())
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString()))
        .setCallId(callId++)
        .build();
  }

  private static final class Reply<T> implements StreamObserver<T> {

    final CompletableFuture<T> answer = new CompletableFuture<>();

    @Override
    public void onNext(T value) {
      answer.complete(value);
    }

    @Override
    public void onError(Throwable t) {
      answer.completeExceptionally(t);
    }

    @Override
    public void onCompleted() {
      answer.completeExceptionally(new IllegalStateException(ENDED));
    }
  }

  /** Stops where the test says: while an entry is appended, or before it is fsynced. */
  private static final class HeldMachine extends BaseStateMachine implements StateMachine.DataApi {

    volatile CompletableFuture<Void> append = CompletableFuture.completedFuture(null);
    volatile CompletableFuture<Void> fsync = CompletableFuture.completedFuture(null);
    volatile CompletableFuture<Void> truncation = CompletableFuture.completedFuture(null);
    final CompletableFuture<Void> appending = new CompletableFuture<>();
    volatile CompletableFuture<Void> fsyncing = new CompletableFuture<>();

    /** From now on nothing is fsynced until the test says so. */
    void hold() {
      fsyncing = new CompletableFuture<>();
      fsync = new CompletableFuture<>();
    }

    @Override
    public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
      appending.complete(null);
      append.join();
      return super.startTransaction(entry, role);
    }

    @Override
    public StateMachine.DataApi data() {
      return this;
    }

    @Override
    public CompletableFuture<Void> truncate(long index) {
      return truncation;
    }

    @Override
    public CompletableFuture<Void> flush(long index) {
      fsyncing.complete(null);
      fsync.join();
      return CompletableFuture.completedFuture(null);
    }
  }
}
