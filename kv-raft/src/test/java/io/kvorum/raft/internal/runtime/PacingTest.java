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
  void whereFsyncsTakeMostOfTheTimeThreeEntriesAreUnderWayEvenIfTheyQueue() {
    exchanges(20, 7 * MILLI, 2 * MILLI);
    assertThat(pacing.entriesFor(8)).isEqualTo(3);

    exchanges(20, 20 * MILLI, 4 * MILLI);
    assertThat(pacing.entriesFor(24)).isEqualTo(3);
    assertThat(pacing.entriesFor(1_000)).as("a crowd that queues").isEqualTo(2);
  }

  @Test
  void aSlowDiskDoesNotLimitTheEntriesOnALongLine() {
    exchanges(20, 84 * MILLI, 2 * MILLI);

    assertThat(pacing.entriesFor(24)).isEqualTo(Pacing.MOST);
    assertThat(pacing.entriesFor(1_000)).as("a crowd").isEqualTo(3);
  }

  @Test
  void aBusyProcessorIsNotTakenForASlowDisk() {
    exchanges(20, 2 * MILLI, 3 * MILLI / 4);
    exchanges(20, 8 * MILLI, 3 * MILLI / 4);

    assertThat(pacing.entriesFor(8)).isEqualTo(2);
  }

  @Test
  void twiceTheTimeIsAQueueWhereTheDiskIsQuick() {
    exchanges(20, 4 * MILLI, MILLI / 4);
    exchanges(40, 8 * MILLI, MILLI / 4);

    assertThat(pacing.spacingNanos()).isEqualTo(Pacing.NO_OVERLAP);
  }
}
