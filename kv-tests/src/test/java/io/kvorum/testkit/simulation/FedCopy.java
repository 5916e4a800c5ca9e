// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.FeedHandler;
import io.kvorum.api.MapChange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The copy of a map that a feed keeps. */
final class FedCopy<K> implements FeedHandler<K, Long> {
  final Map<K, Long> entries = new HashMap<>();
  long position;

  @Override
  public long position() {
    return position;
  }

  @Override
  public void reload(Stream<MapChange<K, Long>> all, long at) {
    List<MapChange<K, Long>> loaded = all.toList();
    entries.clear();
    apply(loaded, at);
  }

  @Override
  public void apply(List<MapChange<K, Long>> changes, long at) {
    for (MapChange<K, Long> change : changes) {
      if (change.isRemoval()) {
        entries.remove(change.key());
      } else {
        entries.put(change.key(), change.value());
      }
    }
    position = at;
  }
}
