// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static io.kvorum.store.rocks.db.SkippedDeletes.BYTES_PER_STEP;
import static io.kvorum.store.rocks.db.SkippedDeletes.MIN_DUE;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SkippedDeletesTest {

  private final SkippedDeletes skipped = new SkippedDeletes();

  @Test
  void overlappingMovesAddUpAndDistantOnesDoNot() {
    skipped.add(key(1), key(3), MIN_DUE / 2);
    skipped.add(key(8), key(9), MIN_DUE / 2);
    assertThat(skipped.mayBeDue()).isFalse();

    skipped.add(key(5), key(2), MIN_DUE / 2);

    assertThat(skipped.takeDue((from, to) -> 0))
        .singleElement()
        .satisfies(range -> assertThat(range.from()).isEqualTo(key(1)))
        .satisfies(range -> assertThat(range.to()).isEqualTo(key(5)));
    assertThat(skipped.mayBeDue()).isFalse();
  }

  @Test
  void aRangeInLargeFilesWaitsUntilTheStepsHaveCostAsMuch() {
    long bytes = 3 * MIN_DUE * BYTES_PER_STEP;
    skipped.add(key(1), key(2), MIN_DUE);
    assertThat(skipped.takeDue((from, to) -> bytes)).isEmpty();

    skipped.add(key(1), key(2), MIN_DUE);
    assertThat(skipped.mayBeDue()).isFalse();
    skipped.add(key(1), key(2), MIN_DUE);

    assertThat(skipped.takeDue((from, to) -> bytes)).hasSize(1);
  }

  @Test
  void theRangeThatWasMetLongestAgoIsForgotten() {
    for (int i = 0; i <= SkippedDeletes.MAX_RANGES; i++) {
      skipped.add(key(i), key(i), MIN_DUE);
    }
    assertThat(skipped.takeDue((from, to) -> 0))
        .hasSize(SkippedDeletes.MAX_RANGES)
        .noneMatch(range -> range.from()[0] == 0);
  }

  private static byte[] key(int i) {
    return new byte[] {(byte) i};
  }
}
