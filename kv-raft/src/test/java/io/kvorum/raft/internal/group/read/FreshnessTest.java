// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.time.HostTime;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class FreshnessTest {

  private HostTime now = new HostTime(Long.MAX_VALUE - 5, 0); // overflows in the tests
  private final Freshness freshness = new Freshness(() -> now);

  @Test
  void nothingIsFreshBeforeTheFirstRead() {
    assertThat(freshness.isWithin(Duration.ofDays(100_000))).isFalse();
  }

  @Test
  void aSuspendCountsUntilTheNextRead() {
    freshness.caughtUp(now);
    now = new HostTime(now.nanos() + 1, 60_000);
    assertThat(freshness.isWithin(Duration.ofSeconds(59))).isFalse();
    freshness.caughtUp(now);
    assertThat(freshness.isWithin(Duration.ZERO)).isTrue();
  }

  @Test
  void ageCountsFromTheBeginningOfTheReadThatWasCaughtUpWith() {
    now = now.plusNanos(10);
    HostTime began = now;
    now = now.plusNanos(7);
    freshness.caughtUp(began);
    assertThat(freshness.isWithin(Duration.ofNanos(6))).isFalse();
    assertThat(freshness.isWithin(Duration.ofNanos(7))).isTrue();
    freshness.caughtUp(began.plusNanos(-5)); // one that ended later, and began earlier
    assertThat(freshness.isWithin(Duration.ofNanos(7))).isTrue();
  }
}
