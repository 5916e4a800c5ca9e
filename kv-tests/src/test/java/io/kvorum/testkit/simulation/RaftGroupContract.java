// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * What {@link RaftGroup} promises, tried on one group of real nodes. It runs on Ratis and on the
 * simulated Raft, so that the simulation is no kinder than production. It waits by plain sleeps,
 * which the kernel simulates.
 */
abstract class RaftGroupContract {

  private static final List<String> FOUNDERS = List.of("n1", "n2", "n3");
  private static final int DEAD_ENTRIES = 300;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final class Command implements ProposalGate {
    private final ByteString content;
    private volatile boolean hasPassed;

    Command(ByteString content) {
      this.content = content;
    }

    static Command valid() {
      return new Command(Commands.of(new Request.Clock(0)));
    }

    @Override
    public ByteString getContent() {
      return content;
    }

    @Override
    public void pass() {
      hasPassed = true;
    }
  }

  private final Map<String, KvNode> nodes = new TreeMap<>();

  /** A builder with the seams of this side, and a directory that stays the same. */
  abstract KvNode.Builder builder(String id);

  abstract String address(String id);

  /** Runs a call in the process of a node. */
  abstract <T> T in(String id, Supplier<T> call);

  final void check() {
    try {
      FOUNDERS.forEach(this::start);
      oneReplicaLeadsAndAllKnowTheMembers();
      aProposalIsAppliedAndStandsInEveryLog();
      aRefusedProposalIsInNoLog();
      leadershipMovesInALaterTerm();
      aTransferToAReplicaThatIsAwayFailsAndTheReplicaCatchesUpByACheckpoint();
      aLeaderWithoutAMajorityStepsDownAndLeavesItsProposalOpen();
      aLogThatConflictsWithACheckpointIsDropped();
      aNewcomerVotesOnceItHasTheLog();
      membersChangeOneAtATimeAndOnlyFromTheExpectedOnes();
    } finally {
      List.copyOf(nodes.keySet()).forEach(this::stop);
    }
  }

  private void oneReplicaLeadsAndAllKnowTheMembers() {
    // The first elections have short timeouts, and may follow each other.
    await(
        "all follow one leader",
        () -> {
          Optional<String> leader = Optional.of(leader().self());
          return FOUNDERS.stream()
              .map(this::raft)
              .allMatch(replica -> replica.leader().equals(leader) && replica.commitIndex() >= 0);
        });
    RaftGroup leader = leader();
    for (String id : FOUNDERS) {
      RaftGroup replica = raft(id);
      assertThat(replica.configuration().index()).isNotNegative();
      assertThat(replica.isElected()).isEqualTo(id.equals(leader.self()));
      assertThat(replica.term()).isEqualTo(leader.term()).isPositive();
      assertThat(replica.voters()).isEqualTo(new Voters(Set.copyOf(FOUNDERS), Set.of()));
      assertThat(replica.configuration().voters()).hasSize(3).containsEntry("n2", address("n2"));
      assertThat(replica.isLearner()).isFalse();
    }
    assertThat(follower().progress(leader.self())).isEmpty();
    assertThat(entry(leader, 0).command()).isNull();
  }

  private void aProposalIsAppliedAndStandsInEveryLog() {
    RaftGroup leader = leader();
    Command command = Command.valid();
    LogPosition position = commit(leader, command);
    assertThat(command.hasPassed).isTrue();
    assertThat(position.term()).isEqualTo(leader.term());
    assertThat(leader.commitIndex()).isGreaterThanOrEqualTo(position.index());
    for (String id : FOUNDERS) {
      RaftGroup replica = raft(id);
      await(
          id + " commits without a further entry", () -> replica.commitIndex() >= position.index());
      assertThat(replica.fsyncedIndex()).isGreaterThanOrEqualTo(position.index());
      assertThat(replica.holds(position)).isTrue();
      assertThat(replica.holds(new LogPosition(position.term() + 1, position.index()))).isFalse();
      assertThat(entry(replica, position.index())).isEqualTo(entry(leader, position.index()));
      await(
          "the leader hears the commit index of " + id,
          () -> leader.commits().getOrDefault(id, -1L) >= position.index());
    }
  }

  private void aRefusedProposalIsInNoLog() {
    Command atFollower = Command.valid();
    assertThat(failure(follower().propose(atFollower)))
        .isNotInstanceOf(RaftGroup.CommandRefusedException.class);
    assertThat(atFollower.hasPassed).isFalse();

    Command malformed = new Command(ByteString.copyFromUtf8("no command"));
    assertThat(failure(leader().propose(malformed)))
        .isInstanceOf(RaftGroup.CommandRefusedException.class)
        .hasCauseInstanceOf(MalformedCommandException.class);
    assertThat(malformed.hasPassed).isFalse();
  }

  private void leadershipMovesInALaterTerm() {
    RaftGroup old = leader();
    RaftGroup next = follower();
    long term = old.term();
    assertThat(failure(next.transferLeadership(old.self(), 1_000)))
        .isInstanceOf(UnavailableException.class);
    old.transferLeadership(next.self(), PATIENCE.toMillis()).join();
    await("the successor is ready", next::isReadyLeader);
    assertThat(old.isElected()).isFalse();
    assertThat(next.term()).isGreaterThan(term);
    assertThat(next.configuration().index()).isGreaterThan(0);
  }

  private void aTransferToAReplicaThatIsAwayFailsAndTheReplicaCatchesUpByACheckpoint() {
    RaftGroup leader = leader();
    RaftGroup away = follower();
    long lacks = away.lastIndex() + 2;
    stop(away.self());
    assertThat(away.isAlive()).isFalse();
    assertThat(away.hasStopped()).isTrue();
    await(
        "the leader misses it",
        () -> leader.silentSince(leader.electionMinMillis()).contains(away.self()));
    for (int i = 0;
        i < 20;
        i++) { // Ratis fails some of them at once, and the others at the timeout
      assertThat(failure(leader.transferLeadership(away.self(), 20)))
          .isInstanceOf(UnavailableException.class);
    }

    KvNode node = Objects.requireNonNull(nodes.get(leader.self()));
    await(
        "the log is purged",
        () ->
            in(
                leader.self(),
                () -> {
                  var _ = node.kv().put(new byte[] {1}, new byte[200_000]);
                  return leader.firstIndex() > lacks;
                }));
    assertThat(leader.holds(new LogPosition(leader.term(), lacks))).isFalse();
    long index = leader.commitIndex();
    start(away.self());
    RaftGroup back = raft(away.self());
    assertThat(back.term()).isEqualTo(leader.term());
    await("it has caught up", () -> back.commitIndex() >= index);
    assertThat(back.firstIndex()).isGreaterThan(lacks);
  }

  private void aLeaderWithoutAMajorityStepsDownAndLeavesItsProposalOpen() {
    RaftGroup leader = leader();
    List<String> others = List.copyOf(new TreeSet<>(leader.others()));
    stop(others.get(0));
    long committed = commit(leader, Command.valid()).index();
    Command command = Command.valid();
    Thread closer = stopAside(others.get(1));
    assertThat(failure(leader.propose(command))).isNotNull();
    assertThat(command.hasPassed).isTrue();
    await("it has stepped down", () -> !leader.isElected() && !closer.isAlive());
    assertThat(leader.lastIndex()).isGreaterThan(leader.commitIndex()).isGreaterThan(committed);

    others.forEach(this::start);
    assertThat(commit(leader(), Command.valid()).index()).isGreaterThan(committed);
  }

  private void aLogThatConflictsWithACheckpointIsDropped() {
    await("all are ready", () -> nodes.values().stream().allMatch(node -> node.ready().isYes()));
    RaftGroup old = leader();
    List<String> others = List.copyOf(new TreeSet<>(old.others()));
    stop(others.get(0));
    long shared = commit(old, Command.valid()).index();
    Thread closer = stopAside(others.get(1));
    LogPosition dead = new LogPosition(old.term(), old.lastIndex() + 1);
    for (int i = 0; i < DEAD_ENTRIES; i++) {
      var _ = old.propose(Command.valid());
    }
    long end = dead.index() + DEAD_ENTRIES - 1;
    await("it has an uncommitted tail", () -> old.fsyncedIndex() >= end && !closer.isAlive());
    stop(old.self());

    others.forEach(this::start);
    await(
        "the log is purged",
        () -> {
          var _ = commit(leader(), Command.valid());
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50)); // for the checkpoint
          return leader().firstIndex() > shared;
        });
    long index = leader().commitIndex();
    assertThat(index).as("the checkpoint ends within the tail").isLessThan(end);
    start(old.self());
    RaftGroup back = raft(old.self());
    await("it has caught up", () -> back.commitIndex() >= index);
    assertThat(back.holds(dead)).isFalse();
  }

  /* Returns when the replica takes no more entries, so that its leader has not noticed yet. */
  private Thread stopAside(String id) {
    KvNode node = Objects.requireNonNull(nodes.remove(id));
    RaftGroup closing = SimulatedStart.raft(node);
    Thread closer = new Thread(() -> in(id, () -> close(node)));
    closer.start();
    await("the last follower is gone", () -> !closing.isAlive());
    return closer;
  }

  private void aNewcomerVotesOnceItHasTheLog() {
    long index = leader().commitIndex();
    nodes.put("n4", in("n4", () -> common("n4").seeds(address("n1")).start()));
    await(
        "it votes",
        () -> leader().voters().equals(new Voters(Set.of("n1", "n2", "n3", "n4"), Set.of())));
    assertThat(raft("n4").lastIndex()).isGreaterThanOrEqualTo(index);
    assertThat(leader().progress("n4").orElseThrow().matchIndex()).isGreaterThanOrEqualTo(index);
    await("the change is over", () -> leader().configuration().index() < leader().commitIndex());
  }

  private void membersChangeOneAtATimeAndOnlyFromTheExpectedOnes() {
    RaftGroup leader = leader();
    RaftGroup.Configuration four = leader.configuration();
    SortedMap<String, String> three = new TreeMap<>(four.voters());
    three.remove("n4");
    stop("n4");
    leader.change(four, three, four.learners()).join();
    assertThat(leader.configuration().voters()).isEqualTo(three);
    assertThat(leader.configuration().leaving()).isEmpty();
    assertThat(leader.configuration().index())
        .isGreaterThan(four.index())
        .isLessThanOrEqualTo(leader.commitIndex());
    assertThat(failure(leader.change(four, three, four.learners())))
        .hasMessageContaining("changed concurrently");

    SortedMap<String, String> withSilent = new TreeMap<>(three);
    withSilent.put("n5", address("n5"));
    CompletableFuture<Void> waits =
        leader.change(leader.configuration(), withSilent, four.learners());
    await("the leader sends to the newcomer", () -> leader.progress("n5").isPresent());
    assertThat(failure(leader.change(leader.configuration(), four.voters(), four.learners())))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining(RaftGroup.CHANGE_UNDER_WAY);
    assertThat(commit(leader, Command.valid()).term()).isEqualTo(leader.term());
    assertThat(leader.voters().current()).isEqualTo(three.keySet());
    assertThat(waits).isNotDone();

    leader.abandon("n5");
    long end = System.nanoTime() + PATIENCE.toNanos() * 2 / 3; // Raft alone waits for a minute
    await("the change has ended", () -> waits.isDone() || System.nanoTime() - end > 0);
    assertThat(waits).isDone();
    assertThat(failure(waits)).isInstanceOf(RaftGroup.NeedsNewLeaderException.class);
    assertThat(leader.voters().current()).isEqualTo(three.keySet());
  }

  private KvNode.Builder common(String id) {
    return builder(id)
        .peer(id, address(id))
        .insecureTransport()
        .founding(true)
        .checkpointEvery(10)
        .electionTimeout(Duration.ofMillis(2_000), Duration.ofMillis(2_500));
  }

  private void start(String id) {
    String group =
        FOUNDERS.stream()
            .map(member -> member + "=" + address(member))
            .collect(Collectors.joining(","));
    nodes.put(id, in(id, () -> common(id).group(group).start()));
  }

  private void stop(String id) {
    KvNode node = Objects.requireNonNull(nodes.remove(id));
    boolean _ = in(id, () -> close(node));
  }

  private static boolean close(KvNode node) {
    node.close();
    return true;
  }

  private RaftGroup raft(String id) {
    return SimulatedStart.raft(Objects.requireNonNull(nodes.get(id)));
  }

  private RaftGroup leader() {
    Supplier<Optional<RaftGroup>> ready =
        () -> nodes.keySet().stream().map(this::raft).filter(RaftGroup::isReadyLeader).findFirst();
    await("a leader is ready", () -> ready.get().isPresent());
    return ready.get().orElseThrow();
  }

  private RaftGroup follower() {
    return raft(new TreeSet<>(leader().others()).first());
  }

  private static LogPosition commit(RaftGroup leader, Command command) {
    return leader.propose(command).join().position();
  }

  private static LogReplay.Entry entry(RaftGroup replica, long index) {
    try {
      return Objects.requireNonNull(replica.entry(index));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Throwable failure(CompletableFuture<?> future) {
    await("the call has ended", future::isDone);
    Throwable thrown = catchThrowable(future::join);
    assertThat(thrown).as("the failure of the call").isNotNull();
    return CompletionCause.of(thrown);
  }

  private static void await(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(end - System.nanoTime()).as(what).isPositive();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }
}
