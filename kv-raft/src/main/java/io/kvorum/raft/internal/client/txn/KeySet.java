// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.RecordedCommit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The keys of one read. Immutable.
 *
 * @param ranges in the order of their keys; none is empty, and no two touch
 */
public record KeySet(List<KeyRange> ranges) {

  public static final KeySet NONE = new KeySet(List.of());
  public static final KeySet ALL = new KeySet(List.of(KeyRange.all()));

  private static final byte[] FIRST_KEY = {};

  /** The keys that lie in any of these ranges. */
  public static KeySet of(Collection<KeyRange> ranges) {
    List<KeyRange> sorted = new ArrayList<>(ranges);
    sorted.removeIf(KeyRange::isEmpty);
    sorted.sort(Comparator.comparing(KeySet::startOf, Arrays::compareUnsigned));
    List<KeyRange> joined = new ArrayList<>();
    for (KeyRange next : sorted) {
      KeyRange last = joined.isEmpty() ? null : joined.get(joined.size() - 1);
      byte[] end = last == null ? null : last.end();
      if (last == null || (end != null && Arrays.compareUnsigned(end, startOf(next)) < 0)) {
        joined.add(next);
      } else if (end != null && next.contains(end)) {
        joined.set(joined.size() - 1, KeyRange.of(last.start(), next.end()));
      }
    }
    return new KeySet(List.copyOf(joined));
  }

  private static byte[] startOf(KeyRange range) {
    byte[] start = range.start();
    return start == null ? FIRST_KEY : start;
  }

  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  public KeySet and(KeySet other) {
    return of(Stream.concat(ranges.stream(), other.ranges.stream()).toList());
  }

  public boolean containsAll(KeySet other) {
    return and(other).equals(this);
  }

  public boolean overlaps(KeyRange range) {
    int found =
        Collections.binarySearch(
            ranges, range, Comparator.comparing(KeySet::startOf, Arrays::compareUnsigned));
    int next = found < 0 ? -found - 1 : found;
    return ranges.subList(Math.max(0, next - 1), Math.min(ranges.size(), next + 1)).stream()
        .anyMatch(near -> !near.intersection(range).isEmpty());
  }

  /**
   * Whether a store's commit records prove that no commit above {@code from} and up to {@code to}
   * has written these keys. They show neither expiries nor keys that were moved in.
   */
  public boolean isUnwritten(StoreReader store, long from, long to) {
    return RecordedCommit.provesNoChange(store, from, to, change -> overlaps(keysOf(change)));
  }

  private static KeyRange keysOf(RecordedCommit.Change change) {
    return switch (change) {
      case RecordedCommit.Change.Put put -> KeyRange.only(put.key());
      case RecordedCommit.Change.Deleted deleted -> KeyRange.only(deleted.key());
      case RecordedCommit.Change.PrefixDeleted deleted -> KeyRange.prefix(deleted.prefix());
    };
  }

  /** The keys of each group that holds some, by its name. */
  public SortedMap<String, KeySet> byGroup(Routes routes) {
    Map<String, List<KeyRange>> parts = new HashMap<>();
    for (KeyRange range : ranges) {
      for (Routes.Part part : routes.parts(range)) {
        parts.computeIfAbsent(part.group(), group -> new ArrayList<>()).add(part.range());
      }
    }
    SortedMap<String, KeySet> sets = new TreeMap<>();
    parts.forEach((group, own) -> sets.put(group, of(own)));
    return sets;
  }

  /** All keys of the groups that hold some of these. */
  public KeySet wholeGroups(Routes routes) {
    Set<String> groups = byGroup(routes).keySet();
    return of(
        routes.parts(KeyRange.all()).stream()
            .filter(part -> groups.contains(part.group()))
            .map(Routes.Part::range)
            .toList());
  }
}
