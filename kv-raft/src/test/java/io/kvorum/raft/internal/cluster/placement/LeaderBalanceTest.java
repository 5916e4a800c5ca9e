// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class LeaderBalanceTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** A group that does as it is told, unless it refuses a member. */
  private static final class Group {

    final String name;
    final Set<String> voters = new TreeSet<>();
    final Set<String> caughtUp = new TreeSet<>();
    final List<String> asked = new ArrayList<>();
    String leader;
    String refused = "";
    boolean isGoneAfterwards;

    Group(String name, String leader, String... members) {
      this.name = name;
      this.leader = leader;
      voters.addAll(List.of(members));
      caughtUp.addAll(voters);
    }

    Layout.Group seen() {
      return new Layout.Group(
          name, voters, Set.copyOf(caughtUp), voters.contains(leader) ? leader : null, null);
    }

    void lead(String member) {
      asked.add(member);
      if (member.equals(refused)) {
        if (isGoneAfterwards) {
          caughtUp.remove(member);
        }
        throw new UnavailableException("no answer", null);
      }
      leader = member;
    }
  }

  private static List<String> spread(Group... groups) {
    Map<String, Layout.Node> nodes = new TreeMap<>();
    for (int i = 0; i <= 5; i++) {
      nodes.put("n" + i, new Layout.Node("n" + i, "", Layout.Presence.UP, false, true));
    }
    Layout.Group first = new Group(Layout.FIRST, "n0", "n0").seen();
    return LeaderMoves.balance(
        () -> new Layout(3, nodes, first, Stream.of(groups).map(Group::seen).toList()),
        (step, leader) ->
            Stream.of(groups)
                .filter(group -> group.name.equals(step.group()) && group.leader.equals(leader))
                .findFirst()
                .orElseThrow()
                .lead(step.node()),
        new ManualClock().scheduler().deadline(PATIENCE));
  }

  private static Group onThree(String name) {
    return new Group(name, "n1", "n1", "n2", "n3");
  }

  private static Group[] onThree() {
    return new Group[] {onThree("a"), onThree("b"), onThree("c"), onThree("d"), onThree("e")};
  }

  private static List<String> leaders(Group... groups) {
    return List.of(groups).stream().map(group -> group.leader).sorted().toList();
  }

  @Test
  void eachNodeLeadsAsManyAsTheOthers() {
    Group[] groups = onThree();
    assertThat(spread(groups)).isEmpty();
    assertThat(leaders(groups)).containsExactly("n1", "n1", "n2", "n2", "n3");
    assertThat(groups).as("no more than needed").allMatch(group -> group.asked.size() <= 1);
  }

  @Test
  void aGroupStaysOnItsMembers() {
    Group alone = new Group("alone", "n1", "n1");
    Group other = new Group("other", "n1", "n1", "n2");
    assertThat(spread(alone, other)).isEmpty();
    assertThat(leaders(alone, other)).containsExactly("n1", "n2");
  }

  @Test
  void whoCannotLeadIsNotAsked() {
    Group[] groups = onThree();
    for (Group group : groups) {
      group.caughtUp.remove("n3"); // silent
      group.caughtUp.add("n4"); // a learner
      group.voters.add("n5"); // far behind
    }
    assertThat(spread(groups)).isEmpty();
    assertThat(leaders(groups)).containsExactly("n1", "n1", "n1", "n2", "n2");
    assertThat(groups).allMatch(group -> !group.asked.contains("n3"));
  }

  @Test
  void oneThatRefusesDoesNotHoldUpTheOthers() {
    Group[] groups = onThree();
    groups[0].refused = "n2";
    assertThat(spread(groups)).isEmpty();
    assertThat(leaders(groups)).containsExactly("n1", "n1", "n2", "n2", "n3");
  }

  @Test
  void whatStaysUnevenIsNamed() {
    Group a = new Group("a", "n1", "n1", "n2");
    Group b = new Group("b", "n1", "n1", "n2");
    a.refused = "n2";
    b.refused = "n2";
    assertThat(spread(a, b))
        .containsExactly(
            "could not transfer leadership of group a to n2: no answer",
            "could not transfer leadership of group b to n2: no answer");
  }

  @Test
  void aNodeThatWasJustLostIsNoProblem() {
    Group[] groups = onThree();
    for (Group group : groups) {
      group.refused = "n2";
      group.isGoneAfterwards = true;
    }
    assertThat(spread(groups)).isEmpty();
    assertThat(leaders(groups)).containsExactly("n1", "n1", "n1", "n3", "n3");
  }

  @Test
  void aGroupWithoutALeaderIsNamed() {
    Group[] groups = onThree();
    groups[1] = new Group("b", "nobody", "n1", "n2");
    assertThat(spread(groups)).containsExactly("group b has no leader");
    assertThat(leaders(groups)).containsExactly("n1", "n1", "n2", "n3", "nobody");
  }
}
