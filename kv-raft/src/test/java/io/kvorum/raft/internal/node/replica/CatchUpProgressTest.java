// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CatchUpProgressTest {

  private final CatchUpProgress progress = new CatchUpProgress();

  @Test
  void aCopyCountsWhileItsPartsCome() {
    assertThat(progress.sample(1, 10, 900)).isTrue();
    assertThat(progress.sample(2, 10, 950)).isTrue();
    assertThat(progress.sample(2, 10, 990)).isFalse();
  }

  @Test
  void aBacklogCountsWhileItIsApplied() {
    assertThat(progress.sample(0, 10, 900)).isFalse();
    assertThat(progress.sample(0, 20, 950)).isTrue();
    assertThat(progress.sample(0, 20, 990)).isFalse();
  }

  @Test
  void aReplicaThatKeepsUpIsNotCatchingUp() {
    assertThat(progress.sample(0, 10, 12)).isFalse();
    assertThat(progress.sample(0, 12, 15)).isFalse();
  }
}
