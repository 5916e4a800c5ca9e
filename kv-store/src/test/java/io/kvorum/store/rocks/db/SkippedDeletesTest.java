// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static io.kvorum.store.rocks.db.SkippedDeletes.BYTES_PER_STEP;
import static io.kvorum.store.rocks.db.SkippedDeletes.FEWEST_DUE;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SkippedDeletesTest {

  private final SkippedDeletes skipped = new SkippedDeletes();

  @Test
  void overlappingMovesAddUpAndDistantOnesDoNot() {
    skipped.add(key(1), key(3), FEWEST_DUE / 2);
    skipped.add(key(8), key(9), FEWEST_DUE / 2);
    assertThat(skipped.mayBeDue()).isFalse();

    skipped.add(key(5), key(2), FEWEST_DUE / 2);

    assertThat(skipped.takeDue((from, to) -> 0))
        .singleElement()
        .satisfies(range -> assertThat(range.from()).isEqualTo(key(1)))
        .satisfies(range -> assertThat(range.to()).isEqualTo(key(5)));
    assertThat(skipped.mayBeDue()).isFalse();
  }

  @Test
  void aRangeInLargeFilesWaitsUntilTheStepsHaveCostAsMuch() {
    long bytes = 3 * FEWEST_DUE * BYTES_PER_STEP;
    skipped.add(key(1), key(2), FEWEST_DUE);
    assertThat(skipped.takeDue((from, to) -> bytes)).isEmpty();

    skipped.add(key(1), key(2), FEWEST_DUE);
    assertThat(skipped.mayBeDue()).isFalse();
    skipped.add(key(1), key(2), FEWEST_DUE);

    assertThat(skipped.takeDue((from, to) -> bytes)).hasSize(1);
  }

  @Test
  void theRangeThatWasMetLongestAgoIsForgotten() {
    for (int i = 0; i <= SkippedDeletes.MOST_RANGES; i++) {
      skipped.add(key(i), key(i), FEWEST_DUE);
    }
    assertThat(skipped.takeDue((from, to) -> 0))
        .hasSize(SkippedDeletes.MOST_RANGES)
        .noneMatch(range -> range.from()[0] == 0);
  }

  private static byte[] key(int i) {
    return new byte[] {(byte) i};
  }
}
