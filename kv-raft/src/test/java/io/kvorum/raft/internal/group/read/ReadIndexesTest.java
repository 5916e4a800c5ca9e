// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When the question of a follower spares a round. The leader is a, in term 7. */
class ReadIndexesTest {

  private static final Set<String> THREE = Set.of("a", "b", "c");
  private static final Set<String> FOUR = Set.of("a", "b", "c", "d");

  @Test
  void aVoterOfThreeConfirmsUnlessItIsInALaterTermOrTellsNone() {
    Voters voters = new Voters(THREE, Set.of());
    assertThat(confirms("b", OptionalLong.of(7), voters)).isTrue();
    assertThat(confirms("b", OptionalLong.of(6), voters)).isTrue();
    assertThat(confirms("b", OptionalLong.of(8), voters)).isFalse();
    assertThat(confirms("b", OptionalLong.empty(), voters)).isFalse();
  }

  @Test
  void twoThatAreNoMajorityConfirmNothing() {
    OptionalLong term = OptionalLong.of(7);
    assertThat(confirms("a", term, new Voters(THREE, Set.of()))).isFalse();
    assertThat(confirms("d", term, new Voters(THREE, Set.of()))).isFalse();
    assertThat(confirms("b", term, new Voters(FOUR, Set.of()))).isFalse();
    assertThat(confirms("b", term, new Voters(THREE, FOUR))).isFalse();
  }

  private static boolean confirms(String asker, OptionalLong term, Voters voters) {
    return ReadIndexes.confirms(new PeerRequest.ReadIndex(asker, 100, false, term), "a", 7, voters);
  }
}
