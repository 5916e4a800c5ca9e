// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static io.kvorum.raft.internal.ratis.PlainRatis.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.raft.internal.group.raft.RaftVoter.VoteRequest;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Orders of messages and threads at n1, a real Ratis server whose log ends at 5:2. The test is n2
 * and n3. A control hands the leader's messages to Ratis directly.
 */
@Timeout(60)
@SuppressWarnings("NullAway.Init")
final class FollowerStepsTest {

  private static final long TERM = 5;
  private static final LogPosition END = new LogPosition(TERM, 2);
  private static final Duration A_WHILE = Duration.ofMillis(400);

  @TempDir Path dir;

  private final Map<Long, CompletableFuture<Boolean>> votes = new ConcurrentHashMap<>(); // by term
  private final CompletableFuture<Void> pausedThread = new CompletableFuture<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private volatile CompletableFuture<Void> fsync = CompletableFuture.completedFuture(null);
  private RaftProperties settings;
  private PlainRatis ratis;
  private RatisGroup group;
  private DivisionInfo info;

  @BeforeEach
  void describe() {
    settings = PlainRatis.settings(dir);
  }

  @AfterEach
  void stop() throws IOException {
    fsync.complete(null);
    pausedThread.complete(null);
    votes.values().forEach(vote -> vote.complete(false));
    ratis.close();
  }

  // ---- one step at a time --------------------------------------------------------------------

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aVoteCountsTheAppendThatAFormerCandidateHasAccepted(boolean isControl) throws Exception {
    CompletableFuture<AppendEntriesReplyProto> append = appendToCandidate(isControl);

    boolean isGranted = votesForShorterLog();
    votesOf(TERM + 1).complete(false);

    assertThat(append.get().getMatchIndex()).isEqualTo(3);
    assertThat(isGranted).isEqualTo(isControl);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void noAppendIsWrittenInTheMiddleOfAVote(boolean isControl) throws Exception {
    CompletableFuture<AppendEntriesReplyProto> append = appendToCandidate(isControl);

    boolean hasChanged =
        group
            .election()
            .inOneStep(() -> {
              long compared = group.lastIndex();
              votesOf(TERM + 1).complete(false);
              var _ = append.get();
              var _ = append(false, TERM + 1, entries(TERM + 1, 4, 4));
              long written = group.lastIndex();
              await().during(A_WHILE).until(() -> group.lastIndex() == written);
              return written != compared;
            });

    assertThat(hasChanged).isEqualTo(isControl);
    await().until(() -> group.lastIndex() == 4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLateAppendLeavesTheLogOfANewLeaderAlone(boolean isControl) throws Exception {
    CompletableFuture<AppendEntriesReplyProto> append = appendToCandidate(isControl);
    boolean _ = votesForShorterLog();
    votesOf(TERM + 3).complete(true);
    if (!isControl) {
      assertThat(stand(false)).as("while its old election runs").isFalse();
      votesOf(TERM + 1).complete(false);
    }
    await().until(() -> stand(isControl));
    await().until(() -> group.voter().lastEntry().term() == TERM + 3);
    LogPosition first = group.voter().lastEntry();

    votesOf(TERM + 1).complete(false);
    var _ = append.exceptionally(_ -> null).get();

    assertThat(info.isLeader()).isTrue();
    assertThat(group.holds(first)).isEqualTo(!isControl);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPausedWinnerMakesNoLeaderOfALaterTerm(boolean isControl) throws Exception {
    start();
    CompletableFuture<?> ended = winAndPause();
    assertThat(votesForShorterLog()).isTrue();

    assertThat(stand(isControl)).isEqualTo(isControl);
    pausedThread.complete(null);
    ended.get();

    assertThat(info.isLeader()).as("without a vote").isEqualTo(isControl);
  }

  @Test
  void theTimerWaitsForAPausedWinnerAndNoLonger() throws Exception {
    RaftServerConfigKeys.Rpc.setTimeoutMin(
        settings, TimeDuration.valueOf(20, TimeUnit.MILLISECONDS));
    RaftServerConfigKeys.Rpc.setTimeoutMax(
        settings, TimeDuration.valueOf(40, TimeUnit.MILLISECONDS));
    start(/* knowsLeader= */ false); // so the first election has the long timeout of a start
    var _ = winAndPause();
    // Ratis starts a follower's timer before it ends that timeout, so the timer may still take it.
    PlainRatis.firstElectionAfter(settings, TimeDuration.valueOf(20, TimeUnit.MILLISECONDS));
    assertThat(vote(info.getCurrentTerm() + 1)).isTrue();

    group.voter().holdElectionTimer(false);

    await().during(A_WHILE).until(info::isFollower);
    pausedThread.complete(null);
    await().until(info::isCandidate);
  }

  /** The count is all that guards an entry while a truncation is under way. */
  @Test
  void aVoteKeepsTheCountOfAppendsUnderWay() throws Exception {
    start();
    fsync = new CompletableFuture<>();
    var _ = append(false, TERM, entries(TERM, 3, 3));
    await().until(() -> group.lastIndex() == 3);

    assertThat(votesForShorterLog()).isFalse();

    assertThat(info.getCurrentTerm()).isEqualTo(TERM + 2);
    assertThat(group.steps().appendsUnderWay()).isOne();
    fsync.complete(null);
    await().until(() -> group.steps().appendsUnderWay() == 0);
  }

  @Test
  void theTimerHearsOfNewMembersWithinTheStep() throws Exception {
    start();
    List<Boolean> isInStep = new CopyOnWriteArrayList<>();
    group.attach(() -> isInStep.add(Thread.holdsLock(ratis.division())), new DivergenceNote(dir));
    LogEntryProto.Builder without = LogEntryProto.newBuilder().setTerm(TERM).setIndex(3);
    without.getConfigurationEntryBuilder().addPeers(PlainRatis.peer("n2").getRaftPeerProto());

    append(false, TERM, List.of(without.build())).get();

    await().until(() -> isInStep.equals(List.of(true)));
    assertThat(stand(false)).as("a replica that is no voter").isFalse();
  }

  @Test
  void aTermThatRatisHasFailedToWriteIsWrittenBeforeAnAppendOfIt() throws Exception {
    start();
    var _ =
        group
            .election()
            .inOneStep(() -> {
              group.election().follow(TERM + 1, "in memory only");
              return true;
            });

    group.voter().enterTerm(TERM + 1);

    assertThat(group.voter().durableTerm()).isEqualTo(TERM + 1);
  }

  // ---- the log defends itself ----------------------------------------------------------------

  @Test
  void ratisGetsNoEntryWhoseTermHasPassed() throws Exception {
    start();
    group.voter().enterTerm(TERM + 1);
    List<AppendEntriesRequestProto> handed = new ArrayList<>();

    group.steps().append(request(TERM, entries(TERM, 3, 3)), handed::add);

    assertThat(handed).singleElement().matches(append -> append.getEntriesCount() == 0);
    AppendEntriesReplyProto answer = append(false, TERM, entries(TERM, 3, 3)).get();
    assertThat(answer.getResult()).isEqualTo(AppendResult.NOT_LEADER);
    assertThat(answer.getTerm()).isEqualTo(TERM + 1);
    assertThat(failures).isEmpty();
  }

  @Test
  void aConflictAtACommittedEntryStopsTheReplica() throws Exception {
    start();
    group.commit(1);

    assertStops(
        "which is committed here",
        reached ->
            group.steps().append(request(TERM + 1, entries(TERM + 1, 1, 3)), reached::accept));
    InstallSnapshotRequestProto.Builder part =
        InstallSnapshotRequestProto.newBuilder().setLeaderTerm(TERM + 1);
    part.getSnapshotChunkBuilder().setTermIndex(TermIndex.valueOf(TERM + 1, 1).toProto());
    assertStops(
        "which is committed here",
        reached -> group.steps().install(part.build(), (checked, _) -> reached.accept(checked)));
  }

  @Test
  void aConflictOnALeaderStopsTheReplica() throws Exception {
    start();
    lead();

    assertStops(
        "leads that term",
        reached ->
            group.steps().append(request(TERM + 1, entries(TERM + 1, 2, 2)), reached::accept));
  }

  @Test
  void whatRaftAllowsStopsNoReplica() throws Exception {
    start();
    lead();
    group.commit(1);

    assertThat(append(false, TERM, entries(TERM - 1, 1, 1)).get().getResult())
        .as("a deposed leader")
        .isEqualTo(AppendResult.NOT_LEADER);
    assertThat(append(false, TERM + 2, entries(TERM, 0, 1)).get().getNextIndex())
        .as("a later leader repeats committed entries")
        .isEqualTo(2);
    assertThat(append(false, TERM + 2, entries(TERM + 2, 2, 2)).get().getMatchIndex())
        .as("and replaces the first one behind them")
        .isEqualTo(2);
    assertThat(failures).isEmpty();
  }

  private void assertStops(String why, Consumer<Consumer<Object>> message) {
    List<Object> reached = new ArrayList<>();
    LogPosition last = group.voter().lastEntry();
    failures.clear();

    assertThatThrownBy(() -> message.accept(reached::add))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(why)
        .isIn(failures);

    assertThat(reached).isEmpty();
    assertThatThrownBy(new DivergenceNote(dir)::checkAbsent, "a restart").hasMessageContaining(why);
    assertThat(group.voter().lastEntry()).isEqualTo(last);
  }

  // ---- the peers -----------------------------------------------------------------------------

  private void start() throws Exception {
    start(true);
  }

  private void start(boolean knowsLeader) throws Exception {
    Parameters parameters = new Parameters();
    AnsweredByTheTest.install(
        settings, parameters, request -> votesOf(request.getCandidateTerm()).join());
    BaseStateMachine machine =
        new BaseStateMachine() {
          @Override
          public CompletableFuture<Void> flush(long index) {
            return fsync;
          }
        };
    ratis = PlainRatis.start(settings, parameters, machine, "n1", "n2", "n3");
    group = new RatisGroup(ratis.server(), PlainRatis.GROUP, null, new Followers());
    group.attach(() -> {}, new DivergenceNote(dir));
    group.started(failures::add);
    info = ratis.division().getInfo();
    group.voter().enterTerm(TERM);
    if (knowsLeader) {
      ratis.append(entries(TERM, 0, END.index())).get();
    } else {
      ratis.log().append(entries(TERM, 0, END.index())).getLast().get();
    }
  }

  private CompletableFuture<Boolean> votesOf(long term) {
    return votes.computeIfAbsent(term, _ -> new CompletableFuture<>());
  }

  /* n1 stands in the next term, and its election waits for answers. But n2 has won that term. */
  private CompletableFuture<AppendEntriesReplyProto> appendToCandidate(boolean isControl)
      throws Exception {
    start();
    assertThat(stand(false)).isTrue();
    await().until(() -> votes.containsKey(TERM + 1));
    CompletableFuture<AppendEntriesReplyProto> append =
        append(isControl, TERM + 1, entries(TERM + 1, 3, 3));
    await().until(info::isFollower);
    return append;
  }

  private void lead() {
    votesOf(TERM + 1).complete(true);
    assertThat(stand(false)).isTrue();
    await().until(() -> group.voter().lastEntry().term() == TERM + 1);
  }

  /* Pauses the thread of an election just before it makes n1 the leader. Returns that thread's end. */
  private CompletableFuture<?> winAndPause() throws Exception {
    assertThat(stand(false)).isTrue();
    await().until(() -> votes.containsKey(TERM + 1));
    Object role = RatisInternals.valueOf(ratis.division(), "role");
    Object election =
        Objects.requireNonNull(
            ((AtomicReference<?>) RatisInternals.valueOf(role, "leaderElection")).get());
    Field field = RatisInternals.field(election.getClass(), "server");
    Object server = field.get(election);
    CompletableFuture<Void> hasWon = new CompletableFuture<>();
    field.set(
        election,
        Proxy.newProxyInstance(
            field.getType().getClassLoader(),
            new Class<?>[] {field.getType()},
            (_, method, arguments) -> {
              if (method.getName().equals("changeToLeader") && hasWon.complete(null)) {
                pausedThread.join();
              }
              method.setAccessible(true);
              try {
                return method.invoke(server, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
    votesOf(TERM + 1).complete(true);
    hasWon.get();
    return (CompletableFuture<?>) RatisInternals.valueOf(election, "stopped");
  }

  private boolean votesForShorterLog() throws IOException {
    return vote(TERM + 2);
  }

  private boolean vote(long term) throws IOException {
    return group
        .voter()
        .vote(new VoteRequest("n3", "n1", term, false, END, null, false))
        .isGranted();
  }

  /* Has n1 stand in its next term, as Ratis does on an order or when its timer fires. */
  private boolean stand(boolean isControl) {
    Runnable order =
        () -> {
          try {
            RatisInternals.method(ratis.division().getClass(), "changeToCandidate", boolean.class)
                .invoke(ratis.division(), true);
          } catch (ReflectiveOperationException e) {
            throw new LinkageError("Ratis is built otherwise", e);
          }
        };
    if (isControl) {
      order.run();
    }
    return isControl || group.steps().stand(order);
  }

  /* In a thread of its own. */
  private CompletableFuture<AppendEntriesReplyProto> append(
      boolean isControl, long term, List<LogEntryProto> entries) {
    CompletableFuture<CompletableFuture<AppendEntriesReplyProto>> taken = new CompletableFuture<>();
    Consumer<AppendEntriesRequestProto> toRatis =
        append -> {
          try {
            taken.complete(ratis.server().appendEntriesAsync(append));
          } catch (IOException e) {
            taken.completeExceptionally(e);
          }
        };
    AppendEntriesRequestProto request = request(term, entries);
    Thread.ofPlatform()
        .start(
            isControl
                ? () -> toRatis.accept(request)
                : () -> group.steps().append(request, toRatis));
    return taken.thenCompose(answer -> answer);
  }

  private AppendEntriesRequestProto request(long term, List<LogEntryProto> entries) {
    return ratis.request(entries).setLeaderTerm(term).build();
  }
}
