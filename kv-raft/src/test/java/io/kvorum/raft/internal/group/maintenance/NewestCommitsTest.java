// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class NewestCommitsTest {

  private static final long RETENTION = 10_240;

  private final NewestCommits commits = new NewestCommits(RETENTION);

  /** Nine tenths of the retention lie between two commits; a read began just before the second. */
  @Test
  void aCommitIsNotPassedBeforeItWasReplacedForLongEnough() {
    assertThat(commits.seen(0, 7)).isEqualTo(7);
    assertThat(commits.seen(9_000, 8)).isEqualTo(7);
    assertThat(commits.seen(9_000 + RETENTION - 1, 8)).isEqualTo(7);
    assertThat(commits.seen(9_000 + RETENTION, 8)).isEqualTo(8);
  }

  /** Beside a list of all that was seen. */
  @Property
  void isNeverAheadOfWhatWasNewestAndSoonCatchesUp(@ForAll long seed) {
    Random random = new Random(seed);
    NewestCommits tested = new NewestCommits(RETENTION);
    NavigableMap<Long, Long> all = new TreeMap<>();
    long nanos = random.nextLong() >> 8; // it may be below 0
    long commitTs = 1;
    long first = 0;
    for (int i = 0; i < 1_000; i++) {
      nanos += random.nextInt(i % 100 < 50 ? 4 : 400);
      commitTs += random.nextInt(3);
      all.put(nanos, commitTs);
      first = i == 0 ? commitTs : first;
      long told = tested.seen(nanos, commitTs);
      assertThat(told).isLessThanOrEqualTo(newestAt(all, first, nanos - RETENTION));
      assertThat(told).isGreaterThanOrEqualTo(newestAt(all, first, nanos - RETENTION - 420));
    }
  }

  private static long newestAt(NavigableMap<Long, Long> all, long first, long nanos) {
    Map.Entry<Long, Long> seen = all.floorEntry(nanos);
    return seen == null ? first : seen.getValue();
  }
}
