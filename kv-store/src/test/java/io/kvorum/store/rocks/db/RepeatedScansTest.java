// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.store.rocks.db.RepeatedScans.Head;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The cache has 100 bytes, so a length is a percentage. */
final class RepeatedScansTest {

  private final RepeatedScans scans = new RepeatedScans(new StoreMemory(70, 30, 0));
  private final Object database = new Object();

  private long run(int scan, long bytes) {
    return run(database, scan, bytes);
  }

  private long run(Object in, int scan, long bytes) {
    Head head = Head.between(in, new byte[] {(byte) scan, 0}, new byte[] {(byte) scan, 9});
    return scans.grant(head, () -> bytes);
  }

  @Test
  void aRepetitionIsGrantedTheLengthOfItsLastRunUpToAQuarter() {
    assertThat(run(1, 20)).isZero();
    assertThat(run(1, 50)).isEqualTo(20);
    assertThat(run(1, 52)).isEqualTo(25);
    assertThat(run(1, 52)).as("less than half of it fits").isZero();
  }

  @Test
  void scansThatTakeTurnsShareTheQuarterAndKeepTheirGrants() {
    IntStream.range(0, 4).forEach(scan -> run(scan, 10));
    for (int round = 0; round < 50; round++) {
      assertThat(IntStream.range(0, 4).mapToLong(scan -> run(scan, 10)))
          .containsExactly(10L, 10L, 5L, 0L);
    }
  }

  @Test
  void rareScansKeepTheirGrantsAmongManyRunsOfAFrequentOne() {
    for (int round = 0; round < 4; round++) {
      for (int rare = 1; rare <= 2; rare++) {
        assertThat(run(rare, 18)).isEqualTo(round > 0 && rare == 1 ? 18 : 0);
        IntStream.range(0, 100).forEach(frequent -> run(0, 5));
      }
    }
  }

  @Test
  void workThatReadsEachRangeTwiceGetsOneQuarter() {
    assertThat(IntStream.range(0, 60).mapToLong(run -> run(run / 2, 5)).sum()).isEqualTo(25);
  }

  @Test
  void theGrantOfAScanThatIsNotRepeatedAnyMoreLapses() {
    assertThat(run(1, 20) + run(1, 20)).isEqualTo(20);
    assertThat(IntStream.range(0, 100).mapToLong(run -> run(2, 20)))
        .startsWith(0L, 0L)
        .endsWith(20L);
  }

  @Test
  void theDatabasesOfOneCacheShareTheQuarterButNoScan() {
    Object other = new Object();
    assertThat(run(1, 20) + run(1, 20)).isEqualTo(20);
    assertThat(run(other, 1, 20) + run(other, 1, 20)).isZero();
  }
}
