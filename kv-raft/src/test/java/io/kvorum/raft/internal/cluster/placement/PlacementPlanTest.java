// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.cluster.placement.Layout.Presence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the plan against a simulated cluster, in which steps fail and copies take their time. */
final class PlacementPlanTest {

  private static final int REPLICAS = 3;
  private static final long SEED =
      "random".equals(System.getProperty("kvorum.seed"))
          ? new Random().nextLong()
          : Long.getLong("kvorum.seed", 39);

  @BeforeAll
  static void printSeed() {
    System.out.println("PlacementPlanTest: -Dkvorum.seed=" + SEED);
  }

  @Test
  @Tag("slow")
  void aHundredNodesConvergeThroughGrowthLossAndDrains() {
    Cluster cluster = new Cluster(SEED, 40, 500, 5);
    cluster.settle();
    cluster.grow(100);
    for (int round = 0; round < 200; round++) {
      if (round % 10 == 0) {
        cluster.disturb();
      }
      cluster.round();
    }
    cluster.settle();

    assertThat(cluster.nodes.values()).noneMatch(node -> node.presence() == Presence.LOST);
    for (Simulated group : cluster.all()) {
      assertThat(group.voters)
          .as("seed %s", SEED)
          .hasSize(REPLICAS)
          .allMatch(id -> cluster.node(id).takesReplicas());
      assertThat(group.voters.stream().map(id -> cluster.node(id).zone())).doesNotHaveDuplicates();
      assertThat(group.copies).isEqualTo(group.voters);
    }
    List<String> usable =
        cluster.nodes.keySet().stream().filter(id -> cluster.node(id).takesReplicas()).toList();
    double mean = 500.0 * REPLICAS / usable.size();
    for (String id : usable) {
      assertThat(
              (double) cluster.groups.stream().filter(group -> group.voters.contains(id)).count())
          .isBetween(mean - 3, mean + 3);
      assertThat((double) cluster.groups.stream().filter(group -> group.leader.equals(id)).count())
          .isLessThan(mean / REPLICAS + 3);
    }
  }

  @Test
  void smallClustersConvergeFromEverySeed() {
    for (int seed = 0; seed < 100; seed++) {
      Cluster cluster = new Cluster(SEED + seed, 3, 8, seed % 5);
      cluster.grow(12);
      for (int round = 0; round < 60; round++) {
        if (round % 10 == 0) {
          cluster.disturb();
        }
        cluster.round();
      }
      cluster.settle();
      assertThat(cluster.all())
          .as("seed %s", SEED + seed)
          .allMatch(group ->
              group.voters.size() == REPLICAS
                  && group.voters.stream().allMatch(id -> cluster.node(id).takesReplicas()));
    }
  }

  @Test
  void aRestartMovesNothing() {
    Cluster cluster = new Cluster(SEED, 6, 8, 0);
    cluster.settle();
    for (String id : List.copyOf(cluster.nodes.keySet())) {
      cluster.set(id, Presence.AWAY, false);
      assertThat(PlacementPlan.next(cluster.layout())).isEmpty();
      cluster.set(id, Presence.UP, false);
    }
  }

  @Test
  void aLostVoterStaysUntilThereIsASuccessor() {
    Cluster cluster = new Cluster(SEED, 3, 2, 0);
    cluster.set("kv-2", Presence.LOST, false);
    cluster.settle();
    assertThat(cluster.all()).allMatch(group -> group.voters.contains("kv-2"));
    cluster.grow(4);
    cluster.settle();
    assertThat(cluster.all())
        .allMatch(group -> group.voters.equals(Set.of("kv-0", "kv-1", "kv-3")));
  }

  @Test
  void aDrainedNodeThatIsDownIsReplacedWithoutTheDelay() {
    Cluster cluster = new Cluster(SEED, 4, 8, 0);
    cluster.settle();
    cluster.set("kv-1", Presence.AWAY, true);
    cluster.converge();
    assertThat(cluster.all())
        .allMatch(group -> group.voters.equals(Set.of("kv-0", "kv-2", "kv-3")));
  }

  @Test
  void theLowestNumbersVoteAgainWhileALearnerIsAway() {
    Cluster cluster = new Cluster(SEED, 5, 0, 0);
    cluster.set("kv-1", Presence.UP, true);
    cluster.settle();
    cluster.set("kv-1", Presence.UP, false);
    cluster.set("kv-4", Presence.AWAY, false);
    cluster.converge();
    assertThat(cluster.first.voters).containsExactly("kv-0", "kv-1", "kv-2");
  }

  @Test
  void aCopyIsKeptWhileTheGroupLacksReplicas() {
    Set<String> voters = Set.of("a", "b", "c");
    assertThat(PlacementPlan.mayDiscard(new Layout.Group("g", voters, voters, "a", null), "d", 3))
        .isTrue();
    assertThat(PlacementPlan.mayDiscard(new Layout.Group("g", voters, voters, "a", null), "c", 3))
        .isFalse();
    assertThat(PlacementPlan.mayDiscard(new Layout.Group("g", voters, voters, null, null), "d", 3))
        .isFalse();
    assertThat(
            PlacementPlan.mayDiscard(
                new Layout.Group("g", voters, Set.of("a", "b"), "a", null), "d", 3))
        .isFalse();
  }

  private static final class Simulated {
    final String name;
    final Set<String> voters = new TreeSet<>();
    final Set<String> copies = new TreeSet<>();
    String leader;
    @Nullable String incoming;

    Simulated(String name, Set<String> founders) {
      this.name = name;
      voters.addAll(founders);
      copies.addAll(founders);
      leader = voters.iterator().next();
    }
  }

  private static final class Cluster {
    final long seed;
    final Random random;
    final int zones;
    final Map<String, Layout.Node> nodes = new TreeMap<>();
    final Simulated first = new Simulated(Layout.FIRST, Set.of("kv-0", "kv-1", "kv-2"));
    final List<Simulated> groups = new ArrayList<>();
    int started;

    Cluster(long seed, int size, int groupCount, int zones) {
      this.seed = seed;
      this.random = new Random(seed);
      this.zones = zones;
      grow(size);
      for (int i = 0; i < groupCount; i++) {
        Set<String> founders = new TreeSet<>();
        while (founders.size() < REPLICAS) {
          founders.add("kv-" + random.nextInt(size));
        }
        groups.add(new Simulated("g" + i, founders));
      }
    }

    void grow(int size) {
      for (; started < size; started++) {
        String id = "kv-" + started;
        nodes.put(
            id,
            new Layout.Node(id, zones == 0 ? "" : "z" + started % zones, Presence.UP, false, true));
      }
    }

    Layout.Node node(String id) {
      return Objects.requireNonNull(nodes.get(id));
    }

    void set(String id, Presence presence, boolean isDrained) {
      nodes.put(id, new Layout.Node(id, node(id).zone(), presence, isDrained, true));
    }

    List<Simulated> all() {
      return Stream.concat(Stream.of(first), groups.stream()).toList();
    }

    /* Never so that a group loses its majority: if one does, the plan has done it. */
    void disturb() {
      endRestarts();
      String id = List.copyOf(nodes.keySet()).get(random.nextInt(nodes.size()));
      if (node(id).takesReplicas()
          && all().stream()
              .allMatch(group -> seen(group).survives(id) && !id.equals(group.incoming))) {
        Presence presence =
            List.of(Presence.UP, Presence.AWAY, Presence.LOST).get(random.nextInt(3));
        set(id, presence, presence == Presence.UP);
      }
    }

    void endRestarts() {
      List.copyOf(nodes.values()).stream()
          .filter(node -> node.presence() == Presence.AWAY)
          .forEach(node -> set(node.id(), Presence.UP, false));
    }

    Layout.Group seen(Simulated group) {
      Set<String> up = new HashSet<>(group == first ? nodes.keySet() : group.voters);
      up.removeIf(id -> node(id).presence() != Presence.UP);
      if (!up.contains(group.leader) || !group.voters.contains(group.leader)) {
        group.leader = group.voters.stream().filter(up::contains).findFirst().orElseThrow();
      }
      return new Layout.Group(
          group.name, Set.copyOf(group.voters), up, group.leader, group.incoming);
    }

    Layout layout() {
      return new Layout(
          REPLICAS, new HashMap<>(nodes), seen(first), groups.stream().map(this::seen).toList());
    }

    void settle() {
      endRestarts();
      converge();
    }

    void converge() {
      int rounds = 0;
      while (round()) {
        assertThat(++rounds).as("rounds with seed %s", seed).isLessThan(2_000);
      }
    }

    /* Returns whether anything was left to do. */
    boolean round() {
      List<Step> steps = PlacementPlan.next(layout());
      steps.stream().filter(step -> random.nextInt(10) > 0).forEach(this::take);
      List<String> receiving =
          groups.stream().map(group -> group.incoming).filter(Objects::nonNull).toList();
      assertThat(receiving)
          .doesNotHaveDuplicates()
          .hasSizeLessThanOrEqualTo(PlacementPlan.MAX_COPIES);
      for (Simulated group : all()) {
        String incoming = group.incoming;
        if (incoming != null && node(incoming).presence() == Presence.UP && random.nextInt(4) > 0) {
          group.voters.add(incoming);
          group.copies.add(incoming);
          group.incoming = null;
        }
        if (group.copies.size() > group.voters.size()) {
          Layout.Group seen = seen(group);
          if (group.copies.removeIf(id -> PlacementPlan.mayDiscard(seen, id, REPLICAS))) {
            assertThat(group.copies)
                .containsAll(group.voters)
                .hasSizeGreaterThanOrEqualTo(REPLICAS);
          }
        }
      }
      return !steps.isEmpty() || !receiving.isEmpty();
    }

    void take(Step step) {
      Simulated group =
          step.group().isEmpty() ? first : groups.get(Integer.parseInt(step.group().substring(1)));
      String id = step.node();
      switch (step.kind()) {
        case ADD -> {
          if (group == first) {
            group.voters.add(id);
            group.copies.add(id);
          } else {
            group.incoming = id;
          }
        }
        case CANCEL -> group.incoming = null;
        case REMOVE -> {
          group.voters.remove(id);
          assertThat(node(id).presence() != Presence.AWAY || node(id).isDrained()).isTrue();
          assertThat(seen(group).healthy())
              .as("%s, seed %s", step, seed)
              .isGreaterThanOrEqualTo(node(id).presence() == Presence.LOST ? 2 : REPLICAS);
        }
        case LEAD -> group.leader = id;
        case FORGET -> {
          assertThat(all()).noneMatch(each -> each.voters.contains(id));
          nodes.remove(id);
        }
      }
      assertThat(seen(group).hasQuorum()).as("%s, seed %s", step, seed).isTrue();
    }
  }
}
