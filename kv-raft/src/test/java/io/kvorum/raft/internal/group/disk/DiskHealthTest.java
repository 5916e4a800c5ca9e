// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Replica n1 of three, with a timer that the test turns. */
final class DiskHealthTest {

  private static final int TICK = 125;

  private final Map<String, PeerAnswer.NodeStatus> others =
      new HashMap<>(Map.of("n2", waited(0), "n3", waited(0)));
  private final List<Set<String>> handOvers = new ArrayList<>();
  private Optional<String> leader = Optional.of("n1");
  private Optional<String> damage = Optional.empty();
  private boolean handOverFails;
  private boolean standsBack;
  private long write = -1;
  private long now;

  private DiskHealth fitness = withReserve(0);

  private DiskHealth withReserve(long bytes) {
    DiskReserve reserve = new DiskReserve("n1", bytes, () -> 1, new ManualClock());
    return new DiskHealth(new Three(), 1_000, reserve, () -> damage, List.of(() -> write));
  }

  @Test
  void aLeaderWhoseDiskHangsHandsOverWithinThreeTimeouts() {
    writes(1, 3_000);
    assertThat(handOvers).containsExactly(Set.of("n2", "n3"));
    assertThat(fitness.unfit().orElseThrow()).contains("slow or hangs");

    writes(2, TICK);
    assertThat(fitness.unfit()).isEmpty();
  }

  @Test
  void aCrawlingDiskCountsAndIsForgottenInAQuietGroup() {
    writes(4, 750);
    assertThat(handOvers).hasSize(1);

    write = ~write;
    pass(20_000, TICK);
    assertThat(fitness.unfit()).isEmpty();
    assertThat(fitness.waitMillis()).isZero();
  }

  /** The others compare their wait with this one, and stay leaders while it is long. */
  @Test
  void aStallThatIsOverKeepsNoOtherLeaderFromHandingOver() {
    leader = Optional.of("n2");
    writes(1, 9_000);
    writes(16, TICK);

    assertThat(fitness.waitMillis()).isZero();
  }

  @Test
  void aSlowDiskIsToldBetweenRareWritesToo() {
    writes(1, 1_000 + TICK);
    write = ~write;
    pass(10_000, TICK);

    assertThat(fitness.waitMillis()).isEqualTo(1_000);
  }

  @Test
  void singleStallsMoveNothing() {
    for (int i = 0; i < 10; i++) {
      writes(1, 1_500);
      writes(1, TICK);
    }
    assertThat(handOvers).isEmpty();
  }

  @Test
  void aDiskThatIsAboutAsSlowAsAMajorityIsFit() {
    others.put("n2", waited(1_000));
    writes(30, 2_000);
    assertThat(handOvers).isEmpty();
    assertThat(fitness.unfit()).isEmpty();
  }

  @Test
  void aPausedOrStarvedProcessIsNoSlowDisk() {
    writes(1, 2 * TICK);
    pass(60_000, 60_000);
    pass(60_000, 3 * TICK);
    assertThat(handOvers).isEmpty();
    assertThat(fitness.unfit()).isEmpty();
  }

  @Test
  void aDiskThatHangsIsUnfitWithoutOthersToo() {
    others.clear();
    writes(1, 11_000);
    assertThat(fitness.unfit()).isPresent();
    assertThat(handOvers).isEmpty();
  }

  @Test
  void theFitOnesMustBeAMajorityAndTheSuccessorCaughtUp() {
    damage = Optional.of("damaged");
    others.put("n3", new PeerAnswer.NodeStatus(Map.of(PeerAnswer.NodeStatus.UNFIT, "low")));
    pass(5_000, TICK);
    assertThat(handOvers).isEmpty();

    others.put("n3", new PeerAnswer.NodeStatus(Map.of(PeerAnswer.NodeStatus.BEHIND, "empty")));
    pass(1_000, TICK);
    assertThat(handOvers).containsExactly(Set.of("n2"));
  }

  @Test
  void lowSpaceSendsCallsAwayOnlyWhileAMajorityIsFit() {
    fitness = withReserve(2);
    leader = Optional.of("n2");
    pass(1_000, TICK);
    assertThat(fitness.unready().orElseThrow()).startsWith("writes are refused");

    others.put("n3", new PeerAnswer.NodeStatus(Map.of(PeerAnswer.NodeStatus.UNFIT, "low")));
    pass(1_000, TICK);
    assertThat(fitness.unready()).isEmpty();
    assertThat(fitness.unfit()).isPresent();

    damage = Optional.of("damaged");
    assertThat(fitness.unready()).contains("damaged");
    assertThat(handOvers).isEmpty();
  }

  @Test
  void attemptsThatFailBecomeRare() {
    damage = Optional.of("damaged");
    handOverFails = true;
    pass(60_000, TICK);
    assertThat(handOvers).hasSizeBetween(3, 7);
  }

  @Test
  void anUnfitReplicaStandsForElectionOnlyAfterTheOthersHadTheirTurn() {
    leader = Optional.empty();
    damage = Optional.of("damaged");
    pass(2_500, TICK);
    assertThat(standsBack).isTrue();
    pass(1_000, TICK);
    assertThat(standsBack).isFalse();
  }

  private void writes(int count, long millis) {
    for (int i = 0; i < count; i++) {
      write++;
      pass(millis, TICK);
    }
  }

  private void pass(long millis, long step) {
    for (long end = now + millis; now < end; ) {
      now += step;
      fitness.tick(now);
    }
  }

  private static PeerAnswer.NodeStatus waited(long millis) {
    return new PeerAnswer.NodeStatus(
        NodeStatusProto.newBuilder().setDiskWaitMillis(millis).build());
  }

  private final class Three implements DiskHealth.Group {
    @Override
    public String self() {
      return "n1";
    }

    @Override
    public Optional<String> leader() {
      return leader;
    }

    @Override
    public Voters voters() {
      return new Voters(Set.of("n1", "n2", "n3"), Set.of());
    }

    @Override
    public CompletableFuture<Map<String, PeerAnswer.NodeStatus>> nodeStatuses() {
      return CompletableFuture.completedFuture(others);
    }

    @Override
    public CompletableFuture<Void> handOverTo(Set<String> successors) {
      handOvers.add(successors);
      if (handOverFails) {
        return CompletableFuture.failedFuture(new UnavailableException("no vote", null));
      }
      leader = successors.stream().findFirst();
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public void standBack(boolean back) {
      standsBack = back;
    }
  }
}
