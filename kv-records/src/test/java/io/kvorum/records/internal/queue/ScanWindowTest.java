// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScanWindowTest {

  private static final long NOW = 1_800_000_000_000L;

  /** The tombstones cover some time, and a scan can cross a tenth of it. */
  @ParameterizedTest
  @CsvSource({"-300000, 0", "-86400000, 0", "-86400000, -86390000", "0, 1209600000"})
  void aLaneIsCrossedWithFewFailures(long first, long last) {
    ScanWindow window = new ScanWindow();
    assertThat(window.end(0, NOW)).isEqualTo(ScanWindow.END_MILLIS);
    int failures = 0;
    int scans = 0;
    for (long from = 0; from < ScanWindow.END_MILLIS; ) {
      assertThat(++scans).isLessThan(250);
      long end = window.end(from, NOW);
      if (Math.min(end, NOW + last) - Math.max(from, NOW + first) > (last - first) / 10) {
        window.failed(from, end);
        failures++;
      } else {
        window.passed(end);
        from = end;
      }
    }
    assertThat(failures).isBetween(1, 25);
    assertThat(window.end(0, NOW)).isEqualTo(ScanWindow.END_MILLIS);
  }
}
