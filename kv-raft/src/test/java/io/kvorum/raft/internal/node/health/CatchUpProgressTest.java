// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CatchUpProgressTest {

  private final ManualClock clock = new ManualClock();
  private final CatchUpProgress progress = new CatchUpProgress(clock);

  @Test
  void aCopyCountsWhileItsPartsCome() {
    assertThat(progress.sample(1, 10, 900, false)).isTrue();
    assertThat(progress.sample(2, 10, 950, false)).isTrue();
    assertThat(progress.sample(2, 10, 990, false)).isFalse();
  }

  @Test
  void anInstallationCountsForALimitedTimeAfterItsLastPart() {
    clock.advance(Duration.ofDays(1));
    assertThat(progress.sample(1, 10, 900, false)).isTrue();
    clock.advance(CatchUpProgress.LONGEST_INSTALLATION.minusSeconds(1));
    assertThat(progress.sample(1, 10, 950, true)).isTrue();
    clock.advance(Duration.ofSeconds(1));
    assertThat(progress.sample(1, 10, 990, true)).isFalse();
  }

  @Test
  void aBacklogCountsWhileItIsApplied() {
    assertThat(progress.sample(0, 10, 900, false)).isFalse();
    assertThat(progress.sample(0, 20, 950, false)).isTrue();
    assertThat(progress.sample(0, 20, 990, false)).isFalse();
  }

  @Test
  void aReplicaThatKeepsUpIsNotCatchingUp() {
    assertThat(progress.sample(0, 10, 12, false)).isFalse();
    assertThat(progress.sample(0, 12, 15, false)).isFalse();
  }
}
