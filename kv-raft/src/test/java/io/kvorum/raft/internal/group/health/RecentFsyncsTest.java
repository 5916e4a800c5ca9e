// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RecentFsyncsTest {

  private final ManualClock clock = new ManualClock();
  private final RecentFsyncs fsyncs = new RecentFsyncs("n1", clock);

  private void add(int count, long millis) {
    for (int i = 0; i < count; i++) {
      fsyncs.add(TimeUnit.MILLISECONDS.toNanos(millis));
    }
  }

  @Test
  void aStallIsNoSlowDisk() {
    add(4, 5_000);
    assertThat(fsyncs.slowMedian()).isEmpty();
    clock.advance(Duration.ofMinutes(2));
    add(100, 2);
    add(8, 5_000);
    assertThat(fsyncs.slowMedian()).isEmpty();
  }

  @Test
  void aDiskIsSlowUntilItIsQuickOrIdle() {
    add(100, 2);
    add(9, 300);
    assertThat(fsyncs.slowMedian()).contains(Duration.ofMillis(300));
    add(8, 2);
    assertThat(fsyncs.slowMedian()).isEmpty();
    add(16, 300);
    clock.advance(Duration.ofSeconds(61));
    assertThat(fsyncs.slowMedian()).isEmpty();
  }
}
