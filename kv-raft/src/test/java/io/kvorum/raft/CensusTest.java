// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.Refusal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What follows from the groups that the nodes list. */
final class CensusTest {

  private static final String THREE = "4 n1=h:1,n2=h:2,n3=h:3";

  @Test
  void theNewestMembersCount() {
    Census census =
        Census.of("c", Map.of("n1", hosts("a", THREE), "n2", hosts("a", "9 n2=h:2,n3=h:3")));
    assertThat(census.groupsOf("n1")).isEmpty();
    assertThat(census.groupsOf("n3")).extracting(Census.View::index).containsExactly(9L);
  }

  @Test
  void aGroupWithoutAMajorityThatAnswersIsStranded() {
    Census one = Census.of("c", Map.of("n1", hosts("a", THREE)));
    assertThat(one.strandedWithout("n3", List.of("a", "unheard"))).containsExactly("a", "unheard");
    PeerAnswer old = new PeerAnswer.Refused(Refusal.INVALID, "unknown kind");
    Census two = Census.of("c", Map.of("n1", hosts("a", THREE), "n2", old));
    assertThat(two.strandedWithout("n3", List.of("a", "unheard"))).isEmpty();
  }

  @Test
  void aNodeThatStartsOrCannotBeUnderstoodIsSilent() {
    for (PeerAnswer answer :
        List.of(
            new PeerAnswer.Condition(Map.of()),
            new PeerAnswer.Condition(Map.of("cluster", "other")),
            hosts("../a", THREE),
            hosts("a", ""),
            hosts("a", "n1=h:1"),
            hosts("a", "x n1=h:1"))) {
      assertThat(Census.of("c", Map.of("n1", answer)).hasAnswered("n1")).as("%s", answer).isFalse();
    }
  }

  private static PeerAnswer hosts(String group, String view) {
    return new PeerAnswer.Condition(Map.of("cluster", "c", "group." + group, view));
  }
}
