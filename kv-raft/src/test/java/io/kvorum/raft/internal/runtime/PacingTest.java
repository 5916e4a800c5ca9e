// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PacingTest {

  private static final long MILLI = 1_000_000;

  private final Pacing pacing = new Pacing();
  private long now;

  private void exchanges(int count, long nanos) {
    exchanges(count, nanos, 0);
  }

  private void exchanges(int count, long nanos, long serial) {
    for (int i = 0; i < count; i++) {
      pacing.ended(now, now + nanos, serial);
      now += nanos;
    }
  }

  @Test
  void exchangesOverlapOnALongLineOnceThatIsKnown() {
    exchanges(7, 80 * MILLI);
    assertThat(pacing.spacingNanos()).isEqualTo(Pacing.NO_OVERLAP);

    exchanges(1, 80 * MILLI);
    assertThat(pacing.spacingNanos()).isEqualTo(10 * MILLI);
  }

  @Test
  void theyDoNotOnAShortOne() {
    exchanges(100, MILLI);

    assertThat(pacing.spacingNanos()).isEqualTo(Pacing.NO_OVERLAP);
  }

  @Test
  void theyStopWhenTheyQueueAndGoOnWhenThatIsOver() {
    exchanges(20, 4 * MILLI);
    exchanges(20, 12 * MILLI);
    assertThat(pacing.spacingNanos()).isEqualTo(Pacing.NO_OVERLAP);

    exchanges(20, 5 * MILLI);
    assertThat(pacing.spacingNanos()).isEqualTo(MILLI / 2);
  }

  @Test
  void aLineThatHasBecomeLongerIsLearnt() {
    exchanges(20, MILLI);
    exchanges(30, 80 * MILLI);
    assertThat(pacing.spacingNanos()).isEqualTo(Pacing.NO_OVERLAP);

    exchanges(60, 80 * MILLI);
    assertThat(pacing.spacingNanos()).isEqualTo(10 * MILLI);
  }

  @Test
  void onASlowDiskTheyAreOneFsyncApartAlsoWhenSomeHaveMetAnother() {
    exchanges(20, 52 * MILLI, 50 * MILLI);
    assertThat(pacing.spacingNanos()).isEqualTo(50 * MILLI);

    exchanges(3, 100 * MILLI, 98 * MILLI);
    assertThat(pacing.spacingNanos()).isBetween(50 * MILLI, 55 * MILLI);
  }

  @Test
  void twiceTheTimeIsAQueueWhereTheDiskIsQuick() {
    exchanges(20, 4 * MILLI, MILLI / 4);
    exchanges(40, 8 * MILLI, MILLI / 4);

    assertThat(pacing.spacingNanos()).isEqualTo(Pacing.NO_OVERLAP);
  }
}
