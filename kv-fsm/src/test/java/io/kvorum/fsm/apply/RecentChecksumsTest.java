// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.fsm.apply.RecentChecksums.Mark;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RecentChecksumsTest {

  private static RecentChecksums applied(long from, long to) {
    RecentChecksums checksums = new RecentChecksums();
    checksums.restart(from, ~from);
    for (long index = from + 1; index <= to; index++) {
      checksums.add(index, ~index);
    }
    return checksums;
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1, 63, 64, 1_023, 1_024, 20_000, 300_000, 4_000_000})
  void replicasThatAreApartShareAnIndex(long distance) {
    RecentChecksums behind = applied(-1, 70_001);
    RecentChecksums ahead = applied(5, 70_001 + distance);
    assertThat(ahead.upTo(70_001)).anyMatch(mark -> behind.at(mark.index()).isPresent());
    assertThat(behind.upTo(70_001 + distance)).anyMatch(mark -> ahead.at(mark.index()).isPresent());
  }

  @Test
  void aReusedSlotNeverAnswersForAnOlderIndex() {
    RecentChecksums checksums = applied(37, 20_000);
    for (long index = -1; index < 20_100; index++) {
      assertThat(checksums.upTo(index)).allMatch(mark -> mark.checksum() == ~mark.index());
    }
  }

  @Test
  void aReplacedStoreLeavesOnlyItsOwnMark() {
    RecentChecksums checksums = applied(-1, 100);
    checksums.restart(101, 7);
    assertThat(checksums.upTo(200)).containsExactly(new Mark(101, 7));
    assertThat(checksums.upTo(100)).isEmpty();
    assertThat(applied(-1, -1).newest()).isEmpty();
  }
}
