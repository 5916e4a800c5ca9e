// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The entries that a map had before its changes, so that a stream can read a run's writes as they
 * were at its start. A stream that nobody continues costs nothing.
 */
final class ReplacedWrites<V> {

  private final NavigableMap<byte[], V> current;

  /** For each mark, the first replaced entry of each key until the next mark. */
  private final List<NavigableMap<byte[], Optional<V>>> replaced = new ArrayList<>();

  ReplacedWrites(NavigableMap<byte[], V> current) {
    this.current = current;
  }

  int mark() {
    replaced.add(new TreeMap<>(Arrays::compareUnsigned));
    return replaced.size() - 1;
  }

  /** Call this before each change of a key. */
  void keep(byte[] key) {
    if (!replaced.isEmpty()) {
      replaced.get(replaced.size() - 1).putIfAbsent(key, Optional.ofNullable(current.get(key)));
    }
  }

  boolean hasChanged(KeyRange range, int mark) {
    return replaced.subList(mark, replaced.size()).stream()
        .anyMatch(entries -> !Ranges.within(entries, range).isEmpty());
  }

  NavigableMap<byte[], V> at(KeyRange range, int mark) {
    NavigableMap<byte[], V> then = new TreeMap<>(Ranges.within(current, range));
    for (int i = replaced.size() - 1; i >= mark; i--) {
      Ranges.within(replaced.get(i), range)
          .forEach((key, entry) -> then.compute(key, (same, now) -> entry.orElse(null)));
    }
    return then;
  }
}
