// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.KeyRange;
import io.kvorum.fsm.interpret.RecordedCommit.Change;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Finds the ranges that a change touches, without a look at the others. All keys of a range begin
 * with the common prefix of its bounds, so a key is looked up once for each length of such
 * prefixes. One thread at a time.
 */
final class RangeIndex<T> {

  private final Function<T, WatchedRange> rangeOf;
  private final Set<T> all = new LinkedHashSet<>();
  private final NavigableMap<Integer, Map<ByteBuffer, Set<T>>> byPrefix = new TreeMap<>();

  RangeIndex(Function<T, WatchedRange> rangeOf) {
    this.rangeOf = rangeOf;
  }

  void add(T item) {
    ByteBuffer prefix = prefix(item);
    all.add(item);
    byPrefix
        .computeIfAbsent(prefix.remaining(), length -> new HashMap<>())
        .computeIfAbsent(prefix, same -> new LinkedHashSet<>())
        .add(item);
  }

  /** False if the item is not here. */
  boolean remove(T item) {
    if (!all.remove(item)) {
      return false;
    }
    ByteBuffer prefix = prefix(item);
    Map<ByteBuffer, Set<T>> ofLength = Objects.requireNonNull(byPrefix.get(prefix.remaining()));
    Set<T> same = Objects.requireNonNull(ofLength.get(prefix));
    same.remove(item);
    if (same.isEmpty()) {
      ofLength.remove(prefix);
    }
    if (ofLength.isEmpty()) {
      byPrefix.remove(prefix.remaining());
    }
    return true;
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  List<T> all() {
    return List.copyOf(all);
  }

  /** The items in whose range a key may have been changed. */
  List<T> touchedBy(Change change) {
    byte[] key =
        change instanceof Change.Put put
            ? put.key()
            : change instanceof Change.Deleted deleted ? deleted.key() : null;
    List<T> found = new ArrayList<>();
    if (key == null) {
      found.addAll(all);
    } else {
      byPrefix
          .headMap(key.length, true)
          .forEach((length, same) ->
              found.addAll(same.getOrDefault(ByteBuffer.wrap(key, 0, length), Set.of())));
    }
    found.removeIf(item -> !rangeOf.apply(item).covers(change));
    return found;
  }

  /* The range of a prefix ends at that prefix with its last byte raised. */
  private ByteBuffer prefix(T item) {
    KeyRange range = rangeOf.apply(item).range();
    byte[] start = range.start();
    byte[] end = range.end();
    if (start == null || end == null) {
      return ByteBuffer.wrap(new byte[0]);
    }
    int common = Math.max(0, Arrays.mismatch(start, end));
    boolean endsWithPrefix =
        common < start.length
            && common == end.length - 1
            && end[common] == (byte) (start[common] + 1);
    return ByteBuffer.wrap(start, 0, endsWithPrefix ? common + 1 : common);
  }
}
