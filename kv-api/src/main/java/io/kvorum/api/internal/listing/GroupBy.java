// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvListing;
import io.kvorum.api.internal.codec.KeyFormat;
import io.kvorum.api.internal.range.Position;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The groups of {@link KvListing#counts}: adds up neighbouring entries that share their next
 * component. A group's {@link Position} is that component, and a tie that is empty for a null.
 */
final class GroupBy {
  private static final byte[] NULL = {};
  private static final byte[] VALUE = {1};

  private final ListingScan scan;
  private final @Nullable Predicate<Match> filter;
  private final MatchCursor runs;
  private @Nullable Match next;

  private GroupBy(ListingScan scan, @Nullable Predicate<Match> filter, int batch) {
    this.scan = scan;
    this.filter = filter;
    runs = CountPlan.runs(scan, filter, batch);
    next = runs.next();
  }

  /**
   * The groups behind a position.
   *
   * @param filter only the entries that pass it are counted
   */
  static MatchCursor of(
      ListingScan scan, @Nullable Predicate<Match> filter, byte @Nullable [] position, int batch) {
    Position after = position == null ? null : Position.of(position);
    ListingScan rest = after == null ? scan : scan.over(from(scan, after.suffix()));
    // Only a map reads twice, for its nulls.
    return MatchCursor.ofBatches(
            new GroupBy(rest.keys().index() == null ? rest.pinned() : rest, filter, batch)
                ::nextGroups)
        .filter(group -> Position.of(group.position()).follows(after, scan.reverse()), scan.time());
  }

  /* The keys of the last component are read again only if they may make a second group. */
  private static KeySelection from(ListingScan scan, byte[] component) {
    KeySelection keys = scan.keys();
    boolean isWhole = keys.nextLayout().end(component, 0) == component.length;
    boolean takesEnd = scan.reverse() == keys.mayBeNull(component);
    return keys.beyond(
        prefix -> {
          byte[] start = KeyFormat.concat(prefix, component);
          KeyRange group = isWhole ? KeyRange.prefix(start) : KeyRange.only(start);
          return takesEnd ? requireNonNull(group.end()) : start;
        },
        scan.reverse());
  }

  static Map.Entry<Object, Long> toEntry(KeySelection keys, Match group) {
    Position position = Position.of(group.position());
    try {
      Object value = position.tie().length == 0 ? null : keys.decode(position.suffix());
      return new AbstractMap.SimpleImmutableEntry<>(value, group.count());
    } catch (RuntimeException e) {
      throw new CodecException("key", group.entry().key(), e);
    }
  }

  /* In a record key, null has the bytes of the lowest value, so one component can be two groups. */
  private @Nullable List<Match> nextGroups() {
    Match first = next;
    if (first == null) {
      return null;
    }
    byte[] component = scan.keys().nextComponentAt(first.position());
    long count = 0;
    for (;
        next != null && Arrays.equals(component, scan.keys().nextComponentAt(next.position()));
        next = runs.next()) {
      scan.time().checkAtEntry();
      count += next.count();
    }
    long nulls = scan.keys().mayBeNull(component) ? countNulls(component) : 0;
    List<Match> groups = new ArrayList<>(2);
    if (nulls > 0) {
      groups.add(new Match(new Position(component, NULL).bytes(), first.entry(), nulls));
    }
    if (count > nulls) {
      groups.add(
          scan.reverse() ? 0 : groups.size(),
          new Match(new Position(component, VALUE).bytes(), first.entry(), count - nulls));
    }
    return groups;
  }

  private long countNulls(byte[] component) {
    return CountPlan.count(scan.over(scan.keys().underNull(component)), filter);
  }
}
