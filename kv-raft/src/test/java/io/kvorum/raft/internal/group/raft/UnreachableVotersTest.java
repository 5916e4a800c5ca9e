// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UnreachableVotersTest {

  private static final Voters THREE = new Voters(Set.of("n1", "n2", "n3"), Set.of());

  @Test
  void aMissingMajorityIsTheCauseWhateverElseWasMet() {
    UnreachableVoters both =
        UnreachableVoters.of(THREE, Map.of("n2", "connection refused", "n3", "unknown host x"));
    assertThat(both.leavesNoMajority()).isTrue();
    assertThat(both.orElse("no leader is known"))
        .isEqualTo(
            "no majority: n2 (connection refused) and n3 (unknown host x) cannot be reached");
  }

  @Test
  void aMinorityIsSaidBehindTheCause() {
    assertThat(UnreachableVoters.of(THREE, Map.of("n2", "no answer")).orElse("no leader is known"))
        .isEqualTo("no leader is known; n2 (no answer) cannot be reached");
    assertThat(UnreachableVoters.of(THREE, Map.of()).orElse("no leader is known"))
        .isEqualTo("no leader is known");
  }

  @Test
  void whoDoesNotVoteIsNotMissed() {
    assertThat(UnreachableVoters.of(THREE, Map.of("n2", "no answer", "n4", "no answer")))
        .hasToString("n2 (no answer) cannot be reached");
  }

  @Test
  void whileMembersChangeBothMajoritiesAreNeeded() {
    Voters changing = new Voters(Set.of("n1", "n2", "n3"), Set.of("n1", "n4"));
    assertThat(UnreachableVoters.of(changing, Map.of("n4", "no answer")))
        .hasToString("no majority: n4 (no answer) cannot be reached");
  }
}
