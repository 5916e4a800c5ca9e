// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.fsm.interpret.RecordedCommit.Change;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RangeIndexTest {

  private static final byte[] DIGITS = {0, 1, 127, -128, -1};

  @Test
  void findsWhatALookAtEachRangeFinds() {
    List<byte[]> keys = new ArrayList<>();
    for (byte first : DIGITS) {
      keys.add(new byte[] {first});
      for (byte second : DIGITS) {
        keys.add(new byte[] {first, second});
      }
    }
    List<KeyRange> ranges = new ArrayList<>();
    for (byte[] key : keys) {
      ranges.addAll(
          List.of(
              KeyRange.only(key),
              KeyRange.prefix(key),
              KeyRange.of(key, null),
              KeyRange.of(null, key)));
      keys.stream()
          .filter(end -> Arrays.compareUnsigned(key, end) <= 0)
          .forEach(end -> ranges.add(KeyRange.of(key, end)));
    }
    RangeIndex<Integer> index = new RangeIndex<>(i -> new WatchedRange(ranges.get(i)));
    for (int i = 0; i < ranges.size(); i++) {
      index.add(i);
    }
    for (byte[] key : keys) {
      assertThat(index.touchedBy(new Change.Deleted(key)).stream().sorted().toList())
          .isEqualTo(index.all().stream().filter(i -> ranges.get(i).contains(key)).toList());
    }
    assertThat(index.all()).allMatch(index::remove);
    assertThat(index.touchedBy(new Change.Deleted(keys.get(0)))).isEmpty();
  }
}
