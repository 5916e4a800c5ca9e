// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.cluster.Nodes;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.node.replica.Replica;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The answers to whether a node can be stopped, and the statuses on which they rest. */
final class CanStopTest {

  private static final String UNKNOWN = "unknown: no leader confirms the voters of ";

  @Test
  void aNodeThatIsBehindGoesByTheVotersOfTheLeader() {
    Nodes nodes = replacedN1().stop("n3");
    assertThat(verdict(nodes, "n4")).isEqualTo("no: needed by (first)");
    assertThat(verdict(nodes, "n1")).isEqualTo("yes");
  }

  @Test
  void withoutALeaderNothingIsKnown() {
    assertThat(verdict(replacedN1().stop("n2"), "n4")).isEqualTo(UNKNOWN + "(first)");
  }

  @Test
  void aVoterThatAChangeOfTheMembersMayStillNeedIsUnknown() {
    Nodes nodes = new Nodes(5).group("a", "n1", "n1", "n4", "n5").stop("n2");
    assertThat(verdict(nodes, "n4")).isEqualTo("yes");

    nodes.replica(
        "n1", "a", replica -> replica.addAllEarlierVoters(List.of("n1", "n2", "n4", "n5")));
    assertThat(verdict(nodes, "n4")).isEqualTo(UNKNOWN + "a");
  }

  @Test
  void aDeposedLeaderIsNotBelieved() {
    Nodes nodes = new Nodes(4);
    nodes.replica("n2", Layout.FIRST, replica -> replica.setTerm(3));
    assertThat(verdict(nodes, "n4")).isEqualTo(UNKNOWN + "(first)");
  }

  @Test
  void aVoterThatWasNotAskedLeavesItOpen() {
    Nodes nodes = new Nodes(4).group(Layout.FIRST, "n2", "n2", "n3", "n9");
    assertThat(verdict(nodes, "n3")).isEqualTo(UNKNOWN + "(first)");
  }

  @Test
  void aFurtherGroupWithoutALeaderConcernsOnlyItsNodes() {
    Nodes nodes = new Nodes(5).group("a", "n5", "n3", "n4", "n5").stop("n5");
    assertThat(verdict(nodes, "n4")).isEqualTo(UNKNOWN + "a");
    assertThat(verdict(nodes, "n2")).isEqualTo("yes");
  }

  @Test
  void aGroupThatOnlyTheLeaderNamesLeavesItOpen() {
    Nodes nodes = replacedN1().group("a", "n2", "n2", "n3", "n4");
    nodes.node("n2").addKnownGroups("a");
    assertThat(verdict(nodes, "n1")).isEqualTo("yes");

    nodes.node("n2").addKnownGroups("b");
    assertThat(verdict(nodes, "n1")).isEqualTo(UNKNOWN + "b");
  }

  @Test
  void anUnfitVoterIsNoPartOfTheMajority() {
    Nodes nodes = new Nodes(4).group("a", "n1", "n1", "n2", "n4");
    nodes.node("n3").setUnfit("the disk hangs");
    nodes.replica("n4", "a", replica -> replica.setUnfit(true));
    assertThat(verdict(nodes, "n2")).isEqualTo("no: needed by (first) a");
    assertThat(verdict(nodes, "n3")).isEqualTo("yes");
  }

  @Test
  void aNodeThatBeginsToCloseCountsInNoneOfItsGroups(@TempDir Path dir) throws Exception {
    try (ThreeGroups groups = new ThreeGroups(dir)) {
      Replica first = groups.node.groups().first();
      Callable<Boolean> counts =
          () -> first.health().nodeStatus().status().getGroupsOrThrow("a").getCaughtUp();
      await().atMost(ThreeGroups.BOUND).until(counts);

      var _ = first.state().lifecycle().close(); // the first step of a node's close

      assertThat(counts.call()).isFalse();
    }
  }

  @Test
  void theLeaderNamesTheGroupsThatHaveRoutes(@TempDir Path dir) {
    try (ThreeGroups groups = new ThreeGroups(dir)) {
      Replica first = groups.node.groups().first();
      await()
          .atMost(ThreeGroups.BOUND)
          .untilAsserted(() ->
              assertThat(first.health().nodeStatus().status().getKnownGroupsList())
                  .isEqualTo(ThreeGroups.NAMES));
    }
  }

  /* The log of n1 still names it as a voter, and n4 as a learner. */
  private static Nodes replacedN1() {
    Nodes nodes = new Nodes(4).group(Layout.FIRST, "n2", "n2", "n3", "n4");
    nodes.replica(
        "n1",
        Layout.FIRST,
        replica ->
            replica.clear().setTerm(1).putAllVoters(Nodes.addresses(List.of("n1", "n2", "n3"))));
    return nodes;
  }

  private static String verdict(Nodes nodes, String node) {
    ClusterStatus status = new ClusterStatus(nodes.view());
    String line = Objects.requireNonNull(status.lines().get("can_stop." + node));
    assertThat(status.canStop(node)).isEqualTo(line.equals("yes"));
    return line;
  }
}
