// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeySetTest {

  private static final KeySet KEYS =
      KeySet.of(List.of(range(7, 9), range(2, 3), range(1, 4), range(4, 5), range(6, 6)));

  @Test
  void joinsRangesThatTouch() {
    assertThat(KEYS.ranges()).containsExactly(range(1, 5), range(7, 9));

    assertThat(KEYS.and(KeySet.ALL)).isEqualTo(KeySet.ALL);
  }

  @Test
  void comparesAsASetOfKeys() {
    List<Integer> inside = List.of(1, 2, 3, 4, 7, 8);
    for (int from = 0; from < 10; from++) {
      for (int to = from + 1; to <= 10; to++) {
        int start = from;
        int end = to;
        long shared = inside.stream().filter(key -> start <= key && key < end).count();
        assertThat(KEYS.overlaps(range(from, to))).isEqualTo(shared > 0);
        assertThat(KEYS.containsAll(KeySet.of(List.of(range(from, to)))))
            .isEqualTo(shared == to - from);
      }
    }
  }

  @Test
  void namesOnlyTheGroupsOfItsKeys() {
    Routes routes = Routes.all("a").from(new byte[] {5}, "b").from(new byte[] {7}, "c");

    assertThat(KEYS.byGroup(routes)).containsOnlyKeys("a", "c");
    assertThat(KEYS.wholeGroups(routes).overlaps(range(5, 7))).isFalse();
    assertThat(KEYS.wholeGroups(routes).overlaps(range(9, 10))).isTrue();
  }

  private static KeyRange range(int from, int to) {
    return KeyRange.of(new byte[] {(byte) from}, new byte[] {(byte) to});
  }
}
