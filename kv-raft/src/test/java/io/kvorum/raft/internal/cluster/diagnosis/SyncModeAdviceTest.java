// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import static io.kvorum.raft.internal.cluster.diagnosis.SyncModeAdvice.ENOUGH;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.SyncMode;
import io.kvorum.raft.observe.EntryTimes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SyncModeAdviceTest {

  private static final long MILLI = 1_000_000;
  private static final EntryTimes TEN_MILLIS =
      new EntryTimes(MILLI, 2 * MILLI, 4 * MILLI, 3 * MILLI);
  private static final List<EntryTimes> USUAL = nCopies(ENOUGH, TEN_MILLIS);

  @Test
  void aFifthOfAWritesTimeIsNamedAndLessIsNot() {
    assertThat(advice(USUAL, 2 * MILLI).orElseThrow())
        .startsWith("A write takes 10.0 ms on n1, and about 20 % of that is the store's fsync.")
        .contains("nosync and nowal");
    assertThat(advice(USUAL, 2 * MILLI - 1)).isEmpty();
  }

  @Test
  void theOtherModesHaveNothingToGain() {
    for (SyncMode mode : List.of(SyncMode.NOSYNC, SyncMode.NOWAL)) {
      assertThat(SyncModeAdvice.of("n1", mode, USUAL, Duration.ofMillis(2))).isEmpty();
    }
  }

  @Test
  void fewEntriesOrFsyncsGiveNoAdvice() {
    assertThat(advice(nCopies(ENOUGH - 1, TEN_MILLIS), 2 * MILLI)).isEmpty();
    assertThat(advice(USUAL, 0)).isEmpty();
  }

  @Test
  void aLongApplyOnAFastDiskIsNoFsync() {
    assertThat(advice(nCopies(ENOUGH, new EntryTimes(0, MILLI, 0, 9 * MILLI)), MILLI)).isEmpty();
  }

  @Test
  void theStoresFsyncIsNoLongerThanItsApply() {
    assertThat(advice(nCopies(ENOUGH, new EntryTimes(0, 9 * MILLI, 0, MILLI)), 9 * MILLI))
        .isEmpty();
  }

  @Test
  void oneStallChangesNothing() {
    List<EntryTimes> entries = new ArrayList<>(USUAL);
    entries.add(new EntryTimes(0, 0, 5_000 * MILLI, 0));
    assertThat(advice(entries, 2 * MILLI)).isEqualTo(advice(USUAL, 2 * MILLI));
  }

  private static Optional<String> advice(List<EntryTimes> entries, long fsyncNanos) {
    return SyncModeAdvice.of("n1", SyncMode.SYNC, entries, Duration.ofNanos(fsyncNanos));
  }
}
