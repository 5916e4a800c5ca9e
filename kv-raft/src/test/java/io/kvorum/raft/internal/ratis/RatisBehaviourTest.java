// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static io.kvorum.raft.internal.ratis.PlainRatis.CLIENT;
import static io.kvorum.raft.internal.ratis.PlainRatis.GROUP;
import static io.kvorum.raft.internal.ratis.PlainRatis.SELF;
import static io.kvorum.raft.internal.ratis.PlainRatis.entries;
import static io.kvorum.raft.internal.ratis.PlainRatis.header;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.ReservedPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What {@code kv-raft/README.md} says of Ratis, on a server with nothing of Kvorum in it. */
@SuppressWarnings("NullAway.Init")
@Timeout(60)
@Tag("slow")
final class RatisBehaviourTest {

  private static final long TERM = 5;
  private static final long SHORT_MILLIS = 300;
  private static final TimeDuration SOON = TimeDuration.valueOf(20, TimeUnit.MILLISECONDS);
  private static final List<FutureTask<Void>> CLOSING = new ArrayList<>();

  @TempDir static Path folder;

  private final Machine machine = new Machine();
  private final Parameters parameters = new Parameters();
  private Path storage;
  private RaftProperties settings;
  private volatile PlainRatis ratis;

  @BeforeEach
  void describe() throws IOException {
    storage = Files.createTempDirectory(folder, "ratis");
    settings = PlainRatis.settings(storage);
  }

  /* Closing takes a second, so the next test does not wait for it. */
  @AfterEach
  void stop() {
    machine.fsync.complete(null);
    PlainRatis started = ratis;
    if (started != null) {
      CLOSING.add(
          inThread(() -> {
            started.close();
            return null;
          }));
    }
  }

  @AfterAll
  static void awaitStops() throws Exception {
    for (FutureTask<Void> closing : CLOSING) {
      closing.get(60, TimeUnit.SECONDS);
    }
  }

  // ---- the log -------------------------------------------------------------------------------

  @Test
  void preAppendRunsUnderTheLogsLockAndWhatItRefusesIsInNoLog() throws Exception {
    lead(machine);
    long next = ratis.log().getNextIndex();
    CompletableFuture<Void> entered = new CompletableFuture<>();
    CompletableFuture<Void> refusal = new CompletableFuture<>();
    machine.beforeAppend =
        () -> {
          entered.complete(null);
          refusal.orTimeout(30, TimeUnit.SECONDS).join();
          throw new IllegalStateException("withdrawn");
        };

    FutureTask<RaftClientReply> refused = inThread(this::write);
    entered.get();
    FutureTask<Long> reader = inThread(ratis.log()::getNextIndex);
    assertThatThrownBy(() -> reader.get(SHORT_MILLIS, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    refusal.complete(null);

    assertThatThrownBy(refused::get).hasStackTraceContaining("withdrawn");
    assertThat(reader.get()).isEqualTo(next);
    machine.beforeAppend = () -> {};
    assertThat(write().getLogIndex()).isEqualTo(next);
  }

  @Test
  void anEntryIsNeitherAcknowledgedNorCommittedBeforeItsFsync() throws Exception {
    follow();
    machine.fsync = new CompletableFuture<>();
    CompletableFuture<AppendEntriesReplyProto> answer = ratis.append(entries(TERM, 0, 0));

    assertThatThrownBy(() -> answer.get(SHORT_MILLIS, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    assertThat(ratis.log().getNextIndex()).isEqualTo(1);
    assertThat(ratis.log().updateCommitIndex(0, TERM, false)).isFalse();

    machine.fsync.complete(null);
    assertThat(answer.get().getMatchIndex()).isZero();
    assertThat(ratis.log().updateCommitIndex(0, TERM, false)).isTrue();
  }

  @Test
  void whileATruncationWaitsTheFsyncsOfTheOldEntriesCountForTheNewOnes() throws Exception {
    follow();
    ratis.append(entries(TERM, 0, 2)).get();
    machine.fsync = new CompletableFuture<>();
    var _ = ratis.append(entries(TERM, 3, 3)); // keeps the log's writer busy
    CompletableFuture<AppendEntriesReplyProto> answer = ratis.append(entries(TERM + 1, 1, 1));

    AppendEntriesRequestProto heartbeat =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(header("n2"))
            .setLeaderTerm(TERM + 1)
            .setPreviousLog(TermIndex.valueOf(TERM + 1, 1).toProto())
            .setLeaderCommit(1)
            .build();

    assertThat(ratis.server().appendEntries(heartbeat).getFollowerCommit()).isOne();
    assertThat(answer).isNotDone();
  }

  @Test
  void aLeaderCommitsEntriesOfEarlierTermsOnlyWithOneOfItsOwn() throws Exception {
    follow();
    ratis.append(entries(TERM, 0, 2)).get();
    ratis.append(entries(TERM + 1, 3, 3)).get();

    assertThat(ratis.log().updateCommitIndex(2, TERM + 1, true)).isFalse();
    assertThat(ratis.log().updateCommitIndex(3, TERM + 1, true)).isTrue();
  }

  @Test
  void aFailedWriteOfAnEntryIsReportedAndNothingIsAcknowledgedBehindIt() throws Exception {
    follow();
    machine.fsync = CompletableFuture.failedFuture(new IOException("the disk fails"));

    assertThatThrownBy(ratis.append(entries(TERM, 0, 0))::get).hasStackTraceContaining("the disk");
    assertThat(machine.logFailures).isNotEmpty();

    machine.fsync = CompletableFuture.completedFuture(null);
    assertThatThrownBy(ratis.append(entries(TERM, 1, 1))::get).hasStackTraceContaining("the disk");
    assertThat(ratis.log().getFlushIndex()).isNegative();
  }

  @Test
  void aFailedTruncationIsNotReportedButClosesTheServer() throws Exception {
    follow();
    ratis.append(entries(TERM, 0, 2)).get();
    Path file = ratis.dir().resolve("current/log_inprogress_0");
    Files.move(file, storage.resolve("away"));
    Files.createDirectory(file);

    CompletableFuture<AppendEntriesReplyProto> answer = ratis.append(entries(TERM + 1, 1, 1));

    patiently().until(() -> !ratis.division().getInfo().isAlive());
    assertThat(machine.logFailures).isEmpty();
    assertThat(answer).isNotDone();
  }

  @Test
  void anErrorInAnAppendLeavesAnEntryOnDiskWhoseIndexIsStillFree() throws Exception {
    lead(machine);
    long index = write().getLogIndex() + 1;

    RatisFaults.interruptNextAppend("");
    assertThatThrownBy(this::write).hasStackTraceContaining("OutOfMemoryError");

    patiently().until(() -> ratis.log().getFlushIndex() == index);
    assertThat(ratis.log().getNextIndex()).isEqualTo(index);
    assertThat(ratis.division().getInfo().isLeaderReady()).isTrue();
  }

  @Test
  void aStartCountsEntriesAsFsyncedWithoutAnFsync() throws Exception {
    follow();
    Path segment = ratis.dir().resolve("current/log_inprogress_0");
    assertThat(fsyncedBy(() -> ratis.append(entries(TERM, 0, 2)).get())).contains(segment);
    ratis.close();

    assertThat(fsyncedBy(this::follow)).doesNotContain(segment);
    assertThat(ratis.log().getFlushIndex()).isEqualTo(2);
  }

  // ---- elections -----------------------------------------------------------------------------

  @Test
  void aCandidateWritesTermAndVoteAndThenAsksThroughItsTransport() throws Exception {
    CompletableFuture<String> fileWhenAsked = new CompletableFuture<>();
    Path file = storage.resolve(GROUP.getUuid() + "/current/raft-meta");
    AnsweredByTheTest.Voter voter =
        request -> {
          if (!request.getPreVote()) {
            fileWhenAsked.complete(Files.readString(file));
          }
          return request.getPreVote();
        };
    answerVotesBy(voter);
    PlainRatis.firstElectionAfter(settings, SOON);

    follow();

    assertThat(fileWhenAsked.get().lines()).contains("term=1", "votedFor=n1");
  }

  /** A vote for another replica writes the same file, under that monitor. */
  @Test
  void aCandidateWritesItsTermWithoutTheServersMonitor() throws Exception {
    CompletableFuture<Void> askedForPreVote = new CompletableFuture<>();
    CompletableFuture<Boolean> preVote = new CompletableFuture<>();
    CompletableFuture<Long> candidateTerm = new CompletableFuture<>();
    answerVotesBy(request -> {
      if (request.getPreVote()) {
        askedForPreVote.complete(null);
        return preVote.join();
      }
      candidateTerm.complete(request.getCandidateTerm());
      return false;
    });
    PlainRatis.firstElectionAfter(settings, SOON);
    follow();
    askedForPreVote.get();

    RaftServer.Division monitor = ratis.division();
    synchronized (monitor) {
      preVote.complete(true);
      assertThat(candidateTerm.get()).isOne();
    }
  }

  @Test
  void aVoteIsGrantedBeforeTheNameOfItsFileIsFsynced() throws Exception {
    follow();
    Path directory = ratis.dir().resolve("current");

    List<Path> fsynced = fsyncedBy(() -> assertThat(vote(header("n2")).getSuccess()).isTrue());

    assertThat(fsynced).contains(directory.resolve("raft-meta.tmp")).doesNotContain(directory);
  }

  @Test
  void aRequestForTheVoteOfAnotherReplicaIsGranted() throws Exception {
    follow();

    RaftRpcRequestProto forAnother =
        header("n2").toBuilder().setReplyId(ByteString.copyFromUtf8("n3")).build();

    assertThat(vote(forAnother).getSuccess()).isTrue();
  }

  @Test
  void aLeaderElectedDuringAChangeDropsTheOldMembersBeforeAnythingIsCommitted() throws Exception {
    RaftPeerProto self = PlainRatis.peer("n1").getRaftPeerProto();
    RaftPeerProto stays = PlainRatis.peer("stays").getRaftPeerProto();
    RaftConfigurationProto.Builder joint =
        RaftConfigurationProto.newBuilder()
            .addAllOldPeers(List.of(self, stays, PlainRatis.peer("leaves").getRaftPeerProto()))
            .addAllPeers(List.of(self, stays, PlainRatis.peer("joins").getRaftPeerProto()));
    answerVotesBy(request -> true);
    follow();
    ratis
        .append(
            List.of(LogEntryProto.newBuilder().setTerm(TERM).setConfigurationEntry(joint).build()))
        .get();

    var _ =
        ratis
            .server()
            .startLeaderElection(
                StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(header("n2"))
                    .setLeaderLastEntry(TermIndex.valueOf(TERM, 0).toProto())
                    .build());

    patiently().until(() -> ratis.division().getRaftConf().getLogEntryIndex() == 1);
    assertThat(ratis.division().getRaftConf().getPreviousPeers()).isEmpty();
    assertThat(ratis.log().getLastCommittedIndex()).isNegative();
  }

  @Test
  void aLeaderWithoutAMajorityAnswersALinearizableRead() throws Exception {
    List<RaftPeer> peers = List.of(localPeer("n1"), localPeer("n2"));
    RaftProperties ofOther = PlainRatis.settings(Files.createTempDirectory(folder, "other"));
    GrpcConfigKeys.Server.setPort(settings, portOf(peers.get(0)));
    GrpcConfigKeys.Server.setPort(ofOther, portOf(peers.get(1)));
    RaftServerConfigKeys.Read.setOption(settings, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    RaftServerConfigKeys.Read.setLeaderLeaseEnabled(settings, false);
    RaftServerConfigKeys.Rpc.setTimeoutMin(settings, SOON.multiply(10)); // for heartbeats
    PlainRatis.firstElectionAfter(settings, SOON.multiply(50));
    try (var _ =
        PlainRatis.start(ofOther, new Parameters(), new Machine(), peers.get(1).getId(), peers)) {
      ratis = PlainRatis.start(settings, parameters, machine, SELF, peers);
      patiently().until(() -> ratis.division().getInfo().isLeaderReady());
      assertThat(submit(RaftClientRequest.readRequestType()).isSuccess()).isTrue();
    }

    assertThat(submit(RaftClientRequest.readRequestType()).isSuccess()).isTrue();
  }

  @Test
  void aLeaderThatRestartsLeadsALaterTerm() throws Exception {
    lead(machine);
    long term = ratis.division().getInfo().getCurrentTerm();
    ratis.close();

    lead(new Machine());

    assertThat(ratis.division().getInfo().getCurrentTerm()).isGreaterThan(term);
  }

  @Test
  void aServerStartsInTheTermThatWasWrittenForIt() throws Exception {
    try (RaftStorage files =
        RaftStorage.newBuilder()
            .setDirectory(storage.resolve(GROUP.getUuid().toString()).toFile())
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
            .build()) {
      files.initialize();
      files.getMetadataFile().persist(RaftStorageMetadata.valueOf(TERM, null));
    }

    follow();

    assertThat(ratis.division().getInfo().getCurrentTerm()).isEqualTo(TERM);
  }

  // ---- checkpoints ---------------------------------------------------------------------------

  @Test
  void aCheckpointIsInstalledBetweenPauseAndReloadAndTheLogIsCutBehindThePause() throws Exception {
    follow();
    ratis.append(entries(TERM, 0, 2)).get();
    Path received = ratis.dir().resolve("tmp/snapshot-copy/file");
    Path installed = ratis.dir().resolve("sm/file");
    machine.atPause =
        () -> {
          assertThat(received).exists();
          assertThat(installed).doesNotExist();
          assertThat(ratis.log().getFlushIndex()).isEqualTo(2);
          assertThat(ratis.log().getStartIndex()).isZero();
        };
    CompletableFuture<Boolean> isThereAtReload = new CompletableFuture<>();
    machine.atReload = () -> isThereAtReload.complete(Files.exists(installed));

    assertThat(install(part(0, true))).isEqualTo(InstallSnapshotResult.SUCCESS);

    assertThat(machine.pauses).isOne();
    assertThat(isThereAtReload.get()).isTrue();
    assertThat(ratis.log().getTermIndex(2)).isNull();
  }

  @Test
  void anInstallationThatBreaksOffLeavesTheLogAndTheOldCheckpointsInSmTmp() throws Exception {
    follow();
    ratis.append(entries(TERM, 0, 2)).get();
    Files.createFile(Files.createDirectories(ratis.dir().resolve("sm")).resolve("old"));
    machine.atPause = () -> delete(ratis.dir().resolve("tmp"));

    assertThatThrownBy(() -> install(part(0, true))).hasStackTraceContaining("Failed to rename");

    try (Stream<Path> files = Files.list(ratis.dir())) {
      assertThat(files.filter(dir -> Files.exists(dir.resolve("old"))).map(Path::getFileName))
          .singleElement()
          .asString()
          .startsWith("sm.tmp");
    }
    assertThat(ratis.log().getTermIndex(0)).isNotNull();
  }

  @Test
  void theLastPartOfACheckpointIsRefusedIfItsIndexWasCommittedMeanwhile() throws Exception {
    follow();
    assertThat(install(part(0, false))).isEqualTo(InstallSnapshotResult.SUCCESS);
    ratis.append(entries(TERM, 0, Machine.CHECKPOINT.getIndex())).get();
    assertThat(ratis.log().updateCommitIndex(Machine.CHECKPOINT.getIndex(), TERM, false)).isTrue();

    assertThat(install(part(1, true))).isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

    assertThat(machine.pauses).isZero();
  }

  @Test
  void aRefusedPartOfAnEarlierLeaderStillReplacesTheMembers() throws Exception {
    follow();
    ratis.append(List.of(members(0, "n1", "n2", "n3"), members(1, "n1", "n2", "n4"))).get();

    InstallSnapshotRequestProto.Builder late =
        part(0, false)
            .setServerRequest(header("n3"))
            .setLeaderTerm(TERM - 1)
            .setLastRaftConfigurationLogEntryProto(members(0, "n1", "n2", "n3"));

    assertThat(install(late)).isEqualTo(InstallSnapshotResult.NOT_LEADER);
    assertThat(ratis.division().getRaftConf().getCurrentPeers())
        .extracting(peer -> peer.getId().toString())
        .containsOnly("n1", "n2", "n3");
  }

  @Test
  void anInstallationKeepsEntriesThatConflictWithTheCheckpoint() throws Exception {
    follow();
    long behind = Machine.CHECKPOINT.getIndex() + 1;
    ratis.append(entries(TERM - 1, 0, behind)).get();

    assertThat(install(part(0, true))).isEqualTo(InstallSnapshotResult.SUCCESS);

    assertThat(ratis.log().getTermIndex(behind)).isEqualTo(TermIndex.valueOf(TERM - 1, behind));
  }

  @Test
  void aCheckpointIsInstalledWithoutAnFsync() throws Exception {
    follow();
    ratis.append(entries(TERM, 0, 2)).get();

    List<Path> fsynced =
        fsyncedBy(
            () -> assertThat(install(part(0, true))).isEqualTo(InstallSnapshotResult.SUCCESS));

    assertThat(ratis.dir().resolve("sm/file")).exists();
    assertThat(fsynced).noneMatch(path -> path.endsWith("file") || Files.isDirectory(path));
  }

  // ---- the port ------------------------------------------------------------------------------

  /** A further one needs a case in {@code PortFilter}. */
  @Test
  void replicasSendEachOtherFiveKindsOfMessages() {
    assertThat(RaftServerProtocolServiceGrpc.getServiceDescriptor().getMethods())
        .extracting(MethodDescriptor::getBareMethodName)
        .containsExactlyInAnyOrder(
            "requestVote", "startLeaderElection", "appendEntries", "installSnapshot", "readIndex");
  }

  @Test
  void theLastInterceptorThatIsAddedIsAskedFirst() throws Exception {
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) -> builder.intercept(refusal("first")).intercept(refusal("last")));
    follow();
    int port = ratis.server().getServerRpc().getInetSocketAddress().getPort();
    ManagedChannel channel =
        ManagedChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    try {
      assertThatThrownBy(() ->
              RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                  .requestVote(RequestVoteRequestProto.getDefaultInstance()))
          .hasMessage("PERMISSION_DENIED: last");
    } finally {
      channel.shutdownNow();
    }
  }

  private static ServerInterceptor refusal(String name) {
    return new ServerInterceptor() {
      @Override
      public <Q, A> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        call.close(Status.PERMISSION_DENIED.withDescription(name), new Metadata());
        return new ServerCall.Listener<>() {};
      }
    };
  }

  private void follow() throws IOException {
    ratis = PlainRatis.start(settings, parameters, machine, "n1", "n2");
  }

  private void lead(Machine fresh) throws IOException {
    PlainRatis.firstElectionAfter(settings, SOON);
    ratis = PlainRatis.start(settings, parameters, fresh, "n1");
    patiently().until(() -> ratis.division().getInfo().isLeaderReady());
  }

  private void answerVotesBy(AnsweredByTheTest.Voter voter) {
    AnsweredByTheTest.install(settings, parameters, voter);
  }

  private RaftRpcReplyProto vote(RaftRpcRequestProto header) throws IOException {
    return ratis
        .server()
        .requestVote(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(header)
                .setCandidateTerm(TERM)
                .setCandidateLastEntry(TermIndex.valueOf(TERM - 1, 0).toProto())
                .build())
        .getServerReply();
  }

  private RaftClientReply write() throws IOException {
    RaftClientReply reply = submit(RaftClientRequest.writeRequestType());
    if (!reply.isSuccess()) {
      throw reply.getException();
    }
    return reply;
  }

  private RaftClientReply submit(RaftClientRequest.Type type) throws IOException {
    return ratis
        .server()
        .submitClientRequest(
            RaftClientRequest.newBuilder()
                .setClientId(CLIENT)
                .setServerId(SELF)
                .setGroupId(GROUP)
                .setCallId(CallId.getAndIncrement())
                .setMessage(Message.valueOf("request"))
                .setType(type)
                .build());
  }

  /* The files and directories of this server that the JVM fsyncs meanwhile. */
  private List<Path> fsyncedBy(Action action) throws Exception {
    Path events = Files.createTempFile(folder, "fsyncs", ".jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      action.run();
      recording.stop();
      recording.dump(events);
    }
    return RecordingFile.readAllEvents(events).stream()
        .map(event -> event.getString("path"))
        .filter(Objects::nonNull)
        .map(Path::of)
        .filter(path -> path.startsWith(storage))
        .toList();
  }

  /* A member that the server may connect to. */
  private static RaftPeer localPeer(String id) throws IOException {
    return RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:" + ReservedPort.next()).build();
  }

  private static int portOf(RaftPeer peer) {
    return NetUtils.createSocketAddr(peer.getAddress()).getPort();
  }

  private InstallSnapshotResult install(InstallSnapshotRequestProto.Builder part)
      throws IOException {
    return ratis.server().installSnapshot(part.build()).getResult();
  }

  /* It carries one empty file. */
  private static InstallSnapshotRequestProto.Builder part(int number, boolean isLast) {
    return InstallSnapshotRequestProto.newBuilder()
        .setServerRequest(header("n2"))
        .setLeaderTerm(TERM)
        .setSnapshotChunk(
            SnapshotChunkProto.newBuilder()
                .setRequestId("copy")
                .setRequestIndex(number)
                .setTermIndex(Machine.CHECKPOINT.toProto())
                .setDone(isLast)
                .addFileChunks(
                    FileChunkProto.newBuilder()
                        .setFilename("sm/file")
                        .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest()))
                        .setDone(true)));
  }

  private static LogEntryProto members(long index, String... ids) {
    RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
    Stream.of(ids).forEach(id -> members.addPeers(PlainRatis.peer(id).getRaftPeerProto()));
    return LogEntryProto.newBuilder()
        .setTerm(TERM)
        .setIndex(index)
        .setConfigurationEntry(members)
        .build();
  }

  private static void delete(Path dir) {
    try {
      FileUtils.deleteFully(dir);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ConditionFactory patiently() {
    return await().atMost(Duration.ofSeconds(30));
  }

  private static <T> FutureTask<T> inThread(Callable<T> call) {
    FutureTask<T> task = new FutureTask<>(call);
    new Thread(task).start();
    return task;
  }

  private interface Action {
    void run() throws Exception;
  }

  /** Runs the test's code where Ratis calls it. Ratis asks {@code fsync} behind each fsync. */
  private static final class Machine extends BaseStateMachine implements StateMachine.DataApi {

    static final TermIndex CHECKPOINT = TermIndex.valueOf(TERM, 7);

    final List<Throwable> logFailures = new CopyOnWriteArrayList<>();
    volatile CompletableFuture<Void> fsync = CompletableFuture.completedFuture(null);
    volatile Runnable beforeAppend = () -> {};
    volatile Runnable atPause = () -> {};
    volatile Runnable atReload = () -> {};
    int pauses; // by the thread that installs
    private volatile @Nullable SnapshotInfo loaded;

    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) {
      beforeAppend.run();
      return transaction;
    }

    @Override
    public CompletableFuture<Message> query(Message request) {
      return CompletableFuture.completedFuture(Message.EMPTY);
    }

    @Override
    public CompletableFuture<Void> flush(long index) {
      return fsync;
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
      logFailures.add(cause);
    }

    @Override
    public void pause() {
      atPause.run();
      pauses++;
    }

    @Override
    public LifeCycle.State getLifeCycleState() {
      return LifeCycle.State.PAUSED; // Ratis asks only before a reload
    }

    @Override
    public void reinitialize() {
      atReload.run();
      loaded = new FileListSnapshotInfo(List.of(), CHECKPOINT);
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
      return loaded;
    }
  }
}
