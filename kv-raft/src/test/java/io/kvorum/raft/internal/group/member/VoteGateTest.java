// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.group.raft.RaftVoter;
import io.kvorum.raft.internal.ratis.Followers;
import io.kvorum.raft.internal.ratis.RatisGroup;
import io.kvorum.raft.internal.ratis.SenderFields;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The gate of n1 on a real Ratis server. The test is its peers. */
@SuppressWarnings("NullAway.Init")
@Tag("slow") // Ratis takes a second to close
final class VoteGateTest {

  private static final RaftGroupId GROUP = RaftGroupId.randomId();
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final Duration SHORT = Duration.ofMillis(50);
  private static final long TERM = 5;
  private static final List<RaftPeer> THREE = List.of(voter("n1"), voter("n2"), voter("n3"));

  @TempDir Path dir;
  private final ManualClock clock = new ManualClock();
  private final VotingEligibility eligibility = new VotingEligibility();
  private RaftServer server;
  private VoteGate gate;

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  // ---- V2 ------------------------------------------------------------------------------------

  @Test
  void aVoterKeepsItsPromiseToTheLeader() throws IOException {
    follow(THREE, LONG);

    long millis = gate.promiseTo("n2");
    assertThat(millis).isBetween(LONG.toMillis() / 2, LONG.toMillis() - 1);
    assertThat(gate.promiseTo("n3")).as("to another one").isZero();
    assertThat(grants(vote("n3", TERM + 1, 0))).isFalse();
    assertThat(gate.term()).isEqualTo(TERM);

    clock.advance(Duration.ofMillis(millis));
    assertThat(grants(vote("n3", TERM + 1, 0))).isTrue();
    assertThat(gate.promiseTo("n2")).isZero();
  }

  @Test
  void aLeaderThatHasSteppedDownEndsThePromise() throws IOException {
    follow(THREE, LONG);
    assertThat(gate.promiseTo("n2")).isPositive();

    assertThat(grants(SenderFields.read(vote("n3", TERM + 1, 0)).afterStepDown())).isTrue();
  }

  /** Else a successor could not hand leadership over in its turn. */
  @Test
  void aLaterLeaderEndsThePromiseToTheEarlierOne() throws IOException {
    follow(THREE, LONG);
    assertThat(gate.promiseTo("n2")).isPositive();
    assertThat(gate.follows("n2", TERM, Stream::empty)).isTrue();
    assertThat(grants(vote("n4", TERM + 2, 0))).as("the same leader").isFalse();

    assertThat(gate.follows("n3", TERM + 1, Stream::empty)).isTrue();

    assertThat(grants(vote("n4", TERM + 2, 0))).isTrue();
  }

  @Test
  void aPreVoteBeginsNoPromise() throws IOException {
    follow(THREE, Duration.ofMillis(500));
    eligibility.learn(0, true); // it votes, and does not stand itself

    await().until(() -> grants(vote("n3", TERM, 0).toBuilder().setPreVote(true).build()));

    assertThat(gate.promiseTo("n2")).isZero();
  }

  @Test
  void aRestartDoesNotEndAPromise() throws IOException {
    follow(THREE, LONG);
    server.close();

    openGate(THREE, LONG);

    assertThat(grants(vote("n3", TERM + 1, 0))).isFalse();
    clock.advance(LONG);
    assertThat(grants(vote("n3", TERM + 1, 0))).isTrue();
  }

  /** The order to stand can be late: the leader may have given up, and hold a new lease. */
  @Test
  void aSuccessorAsksOthersOnlyAfterTheLeaderHasSteppedDownOrThePromiseIsOver() throws IOException {
    follow(THREE, LONG);
    long promisedNanos = TimeUnit.MILLISECONDS.toNanos(gate.promiseTo("n2"));

    assertThat(gate.takesOver("n2", TERM)).isTrue();
    ask("n2", TERM + 1);
    assertThat(ask("n3", TERM + 1).leaderSteppedDown()).isTrue();
    assertThat(clock.nanos()).isZero();

    assertThat(gate.takesOver("n2", TERM)).isTrue();
    ask("n2", TERM); // it has refused in its own term
    assertThat(ask("n3", TERM + 1).leaderSteppedDown()).isFalse();
    assertThat(clock.nanos()).isGreaterThanOrEqualTo(promisedNanos);
  }

  @Test
  void aHandOverOvertakesOnlyMessagesOfItsTermAndOnlyForAWhile() throws IOException {
    follow(THREE, LONG);
    assertThat(gate.takesOver("n2", TERM)).isTrue();
    assertThat(gate.isOvertaken(TERM)).as("before the new term").isFalse();

    assertThat(gate.follows("n3", TERM + 1, Stream::empty)).isTrue();
    assertThat(gate.isOvertaken(TERM)).isTrue();
    assertThat(gate.isOvertaken(TERM + 1)).isFalse();

    clock.advance(LONG);
    assertThat(gate.isOvertaken(TERM)).as("a leader that has not heard of it").isFalse();
  }

  // ---- V3 ------------------------------------------------------------------------------------

  @Test
  void aCandidateThatTheLogDoesNotNameYetGetsTheVote() throws IOException {
    follow(THREE, LONG);
    RequestVoteRequestProto request = vote("n4", TERM + 1, 1);

    assertThat(server.requestVote(request).getServerReply().getSuccess()).as("Ratis").isFalse();
    assertThat(grants(request)).isTrue();
  }

  @Test
  void aRemovedReplicaDoesNotRaiseTheTerm() throws IOException {
    follow(THREE, LONG);
    RequestVoteRequestProto request =
        vote("n4", TERM + 1, 0).toBuilder().setCandidateLastEntry(entry(TERM - 1, 7)).build();

    assertThat(grants(request)).isFalse();
    assertThat(gate.term()).isEqualTo(TERM);
  }

  @Test
  void aReplicaVotesThatHasStartedWithoutBeingAMember() throws IOException {
    openGate(THREE, LONG);
    append(
        LogEntryProto.newBuilder()
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder()
                    .addPeers(voter("n2").getRaftPeerProto())
                    .addPeers(voter("n3").getRaftPeerProto())));
    server.close();
    start(THREE, LONG);
    assertThatThrownBy(() -> server.requestVote(vote("n3", TERM + 1, 1)))
        .as("Ratis")
        .hasMessageContaining("STARTING");

    openGate(LONG);
    clock.advance(LONG);

    assertThat(grants(vote("n3", TERM + 1, 1))).isTrue();
  }

  @Test
  void aReplicaVotesThatHasStartedAsALearner() throws IOException {
    RaftPeer learner =
        RaftPeer.newBuilder(voter("n1")).setStartupRole(RaftPeerRole.LISTENER).build();
    start(List.of(learner, voter("n2"), voter("n3")), LONG);
    RequestVoteRequestProto preVote = vote("n3", 0, 0).toBuilder().setPreVote(true).build();
    assertThat(server.requestVote(preVote).getServerReply().getSuccess()).as("Ratis").isFalse();

    openGate(LONG);

    assertThat(grants(preVote)).isTrue();
    assertThat(grants(vote("n3", TERM, 0))).isTrue();
  }

  @Test
  void aTermHasOneVoteAndAShorterLogGetsNoneAlsoAfterARestart() throws IOException {
    follow(THREE, LONG);
    RequestVoteRequestProto behind =
        vote("n2", TERM + 1, 0).toBuilder().setCandidateLastEntry(entry(TERM - 1, 9)).build();
    assertThat(grants(behind)).isFalse();
    assertThat(grants(vote("n3", TERM + 1, 0))).isTrue();
    server.close();
    openGate(THREE, LONG);
    clock.advance(LONG);

    assertThat(grants(vote("n2", TERM + 1, 0))).isFalse();
    assertThat(grants(vote("n3", TERM + 1, 0))).as("the same again").isTrue();
    assertThat(grants(vote("n2", TERM, 0))).as("an earlier term").isFalse();
  }

  /** Two writes of the one file at once lose a vote, or stop the replica. */
  @Test
  void aVoteWaitsWhileTheOwnElectionMayBeWritingItsTerm() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      RaftPeer away =
          RaftPeer.newBuilder(voter("n2")).setAddress("127.0.0.1:" + silent.getLocalPort()).build();
      openGate(List.of(voter("n1"), away), Duration.ofMillis(300));
      RaftServer.Division division = server.getDivision(GROUP);
      AtomicReference<?> election =
          (AtomicReference<?>) field(field(division, "role"), "leaderElection");
      Object running = await().until(election::get, Objects::nonNull);
      FutureTask<Boolean> vote = new FutureTask<>(() -> grants(vote("n2", TERM, 0)));

      synchronized (field(running, "server")) { // as in LeaderElection.askForVotes
        Thread voter = new Thread(vote);
        voter.start();
        await().until(() -> voter.getState() == Thread.State.BLOCKED || vote.isDone());
        assertThat(gate.term()).isZero();
      }

      assertThat(vote.get()).isTrue();
    }
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  // ---- V4 and V5 -----------------------------------------------------------------------------

  @Test
  void aReplicaThatMayNotVoteStaysAFollowerAndStandsOnceItMay() throws IOException {
    start(THREE, Duration.ofMillis(300));
    gate = gate(SHORT);
    eligibility.learn(0, false);
    RaftServer.Division division = server.getDivision(GROUP);
    long before = division.getInfo().getRoleInfoProto().getRoleElapsedTimeMs();

    await()
        .until(() -> division.getInfo().getRoleInfoProto().getRoleElapsedTimeMs() > before + 1_500);
    assertThat(division.getInfo().isFollower()).isTrue();
    assertThat(gate.takesOver("n2", TERM)).isFalse();

    eligibility.admit(0);
    await()
        .until(() -> division.getInfo().getRoleInfoProto().getRoleElapsedTimeMs() < before + 1_500);
  }

  @Test
  void aPeerThatHasNotAnsweredTheGreetingGetsNothing() throws IOException {
    follow(THREE, LONG);

    assertThat(gate.answer(SenderFields.read(vote("n5", TERM + 1, 1)))).isNull();
    assertThat(gate.follows("n5", TERM + 1, Stream::empty)).isFalse();
    assertThatThrownBy(() -> ask("n5", TERM))
        .hasMessageContaining("has not yet completed the handshake");
    assertThat(gate.term()).isEqualTo(TERM);
  }

  /* n2 leads the term, and has sent its entry 0. */
  @Test
  void aVoteNamesTheReplicaThatGaveItAndNotTheOneThatWasAsked() throws IOException {
    follow(THREE, LONG);
    RequestVoteRequestProto request =
        vote("n3", TERM + 1, 0).toBuilder().setServerRequest(header("n3", "n9")).build();
    assertThat(gate.answer(SenderFields.read(request))).extracting("voter").isEqualTo("n1");
  }

  private void follow(List<RaftPeer> members, Duration timeout) throws IOException {
    openGate(members, timeout);
    append(
        LogEntryProto.newBuilder().setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(-1)));
  }

  private void append(LogEntryProto.Builder first) throws IOException {
    assertThat(gate.follows("n2", TERM, Stream::empty)).isTrue();
    assertThat(gate.term()).isEqualTo(TERM);
    var _ =
        server.appendEntries(
            AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header("n2", "n1"))
                .setLeaderTerm(TERM)
                .setLeaderCommit(-1)
                .addEntries(first.setTerm(TERM))
                .build());
  }

  private void openGate(List<RaftPeer> members, Duration timeout) throws IOException {
    start(members, timeout);
    openGate(timeout);
  }

  private void openGate(Duration timeout) throws IOException {
    gate = gate(timeout);
    eligibility.admit(0);
    List.of("n2", "n3", "n4").forEach(eligibility::answeredBy);
  }

  private VoteGate gate(Duration timeout) throws IOException {
    RatisGroup group = new RatisGroup(server, GROUP, null, new Followers());
    group.started(failure -> {
      throw new AssertionError(failure);
    });
    return new VoteGate(group.voter(), eligibility, clock.scheduler(), timeout);
  }

  private void start(List<RaftPeer> members, Duration timeout) throws IOException {
    RaftProperties properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(dir.toFile()));
    TimeDuration min = TimeDuration.valueOf(timeout.toMillis(), TimeUnit.MILLISECONDS);
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, min);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, min.multiply(2));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, min);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, min.multiply(2));
    GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(properties, 0);
    server =
        RaftServer.newBuilder()
            .setServerId(RaftPeerId.valueOf("n1"))
            .setGroup(RaftGroup.valueOf(GROUP, members))
            .setProperties(properties)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStateMachine(new BaseStateMachine())
            .build();
    server.start();
  }

  private boolean grants(RequestVoteRequestProto request) throws IOException {
    return grants(SenderFields.read(request));
  }

  private boolean grants(RaftVoter.VoteRequest request) throws IOException {
    return Objects.requireNonNull(gate.answer(request)).isGranted();
  }

  /* Has n1 ask a peer for its vote in the next term. Returns the header that the peer gets. */
  private RaftVoter.VoteRequest ask(String peer, long termOfAnswer) throws IOException {
    List<RaftVoter.VoteRequest> sent = new ArrayList<>();
    var _ =
        gate.ask(
            SenderFields.read(
                vote("n1", TERM + 1, 0).toBuilder().setServerRequest(header("n1", peer)).build()),
            request -> {
              sent.add(request);
              return new RaftVoter.Vote(peer, false, termOfAnswer, false);
            });
    return sent.get(0);
  }

  private static RequestVoteRequestProto vote(String candidate, long term, long lastIndex) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(header(candidate, "n1"))
        .setCandidateTerm(term)
        .setCandidateLastEntry(entry(TERM, lastIndex))
        .build();
  }

  private static TermIndexProto entry(long term, long index) {
    return TermIndexProto.newBuilder().setTerm(term).setIndex(index).build();
  }

  private static RaftRpcRequestProto header(String from, String to) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(from))
        .setReplyId(ByteString.copyFromUtf8(to))
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString()))
        .build();
  }

  /* Nobody listens there. */
  private static RaftPeer voter(String id) {
    return RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:1").build();
  }
}
