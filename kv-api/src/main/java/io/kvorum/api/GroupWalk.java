// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.util.Objects.requireNonNull;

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
final class GroupWalk {
  private static final byte[] NULL = {};
  private static final byte[] VALUE = {1};

  private final ListingWalk walk;
  private final @Nullable Predicate<Hits.Hit> filter;
  private final Hits runs;
  private Hits.@Nullable Hit next;

  private GroupWalk(ListingWalk walk, @Nullable Predicate<Hits.Hit> filter, int batch) {
    this.walk = walk;
    this.filter = filter;
    runs = ListingPlan.runs(walk, filter, batch);
    next = runs.next();
  }

  /**
   * The groups behind a position.
   *
   * @param filter only the entries that pass it are counted
   */
  static Hits of(
      ListingWalk walk,
      @Nullable Predicate<Hits.Hit> filter,
      byte @Nullable [] position,
      int batch) {
    Position after = position == null ? null : Position.of(position);
    ListingWalk rest = after == null ? walk : walk.over(from(walk, after.suffix()));
    // Only a map reads twice, for its nulls.
    return Hits.ofBatches(
            new GroupWalk(rest.keys().index() == null ? rest.pinned() : rest, filter, batch)
                ::nextGroups)
        .filter(group -> Position.of(group.position()).follows(after, walk.reverse()), walk.time());
  }

  /* The keys of the last component are read again only if they may make a second group. */
  private static KeySelection from(ListingWalk walk, byte[] component) {
    KeySelection keys = walk.keys();
    boolean isWhole = keys.nextLayout().end(component, 0) == component.length;
    boolean takesEnd = walk.reverse() == keys.mayBeNull(component);
    return keys.beyond(
        prefix -> {
          byte[] start = MapFormat.concat(prefix, component);
          KeyRange group = isWhole ? KeyRange.prefix(start) : KeyRange.only(start);
          return takesEnd ? requireNonNull(group.end()) : start;
        },
        walk.reverse());
  }

  static Map.Entry<Object, Long> toEntry(KeySelection keys, Hits.Hit group) {
    Position position = Position.of(group.position());
    try {
      Object value = position.tie().length == 0 ? null : keys.decode(position.suffix());
      return new AbstractMap.SimpleImmutableEntry<>(value, group.count());
    } catch (RuntimeException e) {
      throw new CodecException("key", group.entry().key(), e);
    }
  }

  /* In a record key, null has the bytes of the lowest value, so one component can be two groups. */
  private @Nullable List<Hits.Hit> nextGroups() {
    Hits.Hit first = next;
    if (first == null) {
      return null;
    }
    byte[] component = walk.keys().nextComponentAt(first.position());
    long count = 0;
    for (;
        next != null && Arrays.equals(component, walk.keys().nextComponentAt(next.position()));
        next = runs.next()) {
      walk.time().checkAtEntry();
      count += next.count();
    }
    long nulls = walk.keys().mayBeNull(component) ? countNulls(component) : 0;
    List<Hits.Hit> groups = new ArrayList<>(2);
    if (nulls > 0) {
      groups.add(new Hits.Hit(new Position(component, NULL).bytes(), first.entry(), nulls));
    }
    if (count > nulls) {
      groups.add(
          walk.reverse() ? 0 : groups.size(),
          new Hits.Hit(new Position(component, VALUE).bytes(), first.entry(), count - nulls));
    }
    return groups;
  }

  private long countNulls(byte[] component) {
    return ListingPlan.count(walk.over(walk.keys().underNull(component)), filter);
  }
}
