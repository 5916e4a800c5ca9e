// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.node.SeedHistories.Answer;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SeedHistoriesTest {

  private final SeedHistories histories = new SeedHistories();

  @ParameterizedTest
  @CsvSource({
    "OWN, OWN, OTHER, true",
    "OWN, NONE, OTHER, false",
    "OWN, OTHER, OTHER, false",
    "SILENT, SILENT, OTHER, false",
    "SILENT, NONE, SILENT, true"
  })
  void aNodeNeedsMoreSeedsThanAnotherHistoryHas(Answer a, Answer b, Answer c, boolean isReady) {
    histories.heard("a:1", a);
    histories.heard("b:1", b);
    histories.heard("c:1", c);

    assertThat(histories.objection().isEmpty()).isEqualTo(isReady);
    assertThat(histories.areAllOwn()).isFalse();
  }

  @Test
  void aStartWaitsOnlyWhileTheMissingSeedsCouldObject() {
    histories.heard("a:1", Answer.OWN);
    histories.heard("b:1", Answer.NONE);
    assertThat(histories.areMostOwn(3)).isFalse();
    histories.heard("b:1", Answer.OWN);
    assertThat(histories.areMostOwn(3)).isTrue();
    assertThat(histories.areMostOwn(4)).isFalse();
  }

  @Test
  void aSilentSeedCountsWithItsLastAnswerUntilItIsEmptyOrNoSeed() {
    histories.heard("a:1", Answer.OTHER);
    histories.heard("b:1", Answer.OTHER);
    histories.heard("a:1", Answer.SILENT);
    assertThat(histories.objection().orElseThrow()).contains("[a:1, b:1] have another history");

    histories.heard("b:1", Answer.NONE);
    assertThat(histories.objection().orElseThrow()).contains("[a:1]");

    histories.keep(Set.of("b:1"));
    assertThat(histories.objection()).isEmpty();
  }

  @Test
  void aSeedThatFallsSilentIsMissed() {
    histories.heard("a:1", Answer.OWN);
    assertThat(histories.areAllOwn()).isTrue();

    histories.heard("a:1", Answer.SILENT);
    assertThat(histories.areAllOwn()).isFalse();
  }
}
