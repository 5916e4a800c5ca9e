// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RecentUseTest {

  @Test
  void aNodeIsBusyForAMomentAfterEachCall() {
    ManualClock clock = new ManualClock();
    RecentUse activity = new RecentUse(clock);
    assertThat(activity.isBusy()).isFalse();
    for (int i = 0; i < 2; i++) {
      activity.seen();
      assertThat(activity.isBusy()).isTrue();
      clock.advance(Duration.ofMillis(51));
      assertThat(activity.isBusy()).as("in the next moment").isTrue();
      clock.advance(Duration.ofMillis(51));
      assertThat(activity.isBusy()).isFalse();
    }
  }
}
