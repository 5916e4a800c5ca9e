// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.GroupMember;
import io.kvorum.api.GroupMember.Role;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class LeaderBalancerTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** A group that does as it is told, unless it refuses a member. */
  private static final class Group {

    final String name;
    final Map<String, GroupMember> members = new TreeMap<>();
    final List<String> asked = new ArrayList<>();
    String leader;
    String refused = "";
    boolean isGoneAfterwards;

    Group(String name, String leader, String... members) {
      this.name = name;
      this.leader = leader;
      for (String member : members) {
        this.members.put(member, member(member, Role.VOTER, true, Optional.empty()));
      }
    }

    private GroupMember member(String id, Role role, boolean reachable, Optional<String> trouble) {
      return new GroupMember(
          id, id + ":1", role, id.equals(leader), reachable, OptionalLong.empty(), trouble);
    }

    Group with(String id, Role role, boolean reachable, Optional<String> trouble) {
      members.put(id, member(id, role, reachable, trouble));
      return this;
    }

    void lead(String member) {
      asked.add(member);
      if (member.equals(refused)) {
        if (isGoneAfterwards) {
          with(member, Role.VOTER, false, Optional.of("connection refused"));
        }
        throw new UnavailableException("no answer", null);
      }
      leader = member;
    }
  }

  private static List<String> spread(Group... groups) {
    LeaderBalancer spread = new LeaderBalancer(new ManualClock().scheduler().deadline(PATIENCE));
    for (Group group : groups) {
      spread.add(group.name, () -> group.members, (member, deadline) -> group.lead(member));
    }
    return spread.run();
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
      group
          .with("n3", Role.VOTER, false, Optional.of("connection refused"))
          .with("n4", Role.LEARNER, true, Optional.empty())
          .with("n5", Role.VOTER, true, Optional.of("far behind"));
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
            "a could not be led by n2: no answer", "b could not be led by n2: no answer");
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
    assertThat(spread(groups)).containsExactly("b has no leader");
    assertThat(leaders(groups)).containsExactly("n1", "n1", "n2", "n3", "nobody");
  }
}
