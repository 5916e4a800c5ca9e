// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Maps the whole key space, without gaps, to the groups that hold the keys. Immutable: {@link
 * #from} returns a new object.
 *
 * <pre>{@code
 * node.groups().route(Routes.all(KvGroups.FIRST));
 * node.groups().move(KeyRange.from("q".getBytes(UTF_8)), "c", Duration.ofMinutes(1));
 * ReplicatedKv kv = node.kv();
 * kv.write(List.of(Mutation.put(adam, value), Mutation.put(zoe, value))); // both or none
 * return kv.scan(KeyRange.all(), 100); // one moment of all groups
 * }</pre>
 */
public final class Routes {

  private static final byte[] FIRST_KEY = {};

  /** A range of keys and the group that holds it. */
  public record Part(KeyRange range, String group) {
    public Part {
      Preconditions.notNull(range, "range");
      Preconditions.notNull(group, "group");
    }
  }

  /** Groups by the first key of each of their ranges. */
  private final NavigableMap<byte[], String> groups;

  private Routes(NavigableMap<byte[], String> groups) {
    this.groups = groups;
  }

  /** Returns routes in which one group holds all keys. */
  public static Routes all(String group) {
    Preconditions.notNull(group, "group");
    NavigableMap<byte[], String> groups = new TreeMap<>(Arrays::compareUnsigned);
    groups.put(FIRST_KEY, group);
    return new Routes(groups);
  }

  /**
   * Returns a copy of these routes in which another group holds the keys from {@code start} on, up
   * to the next existing boundary.
   */
  public Routes from(byte[] start, String group) {
    Preconditions.notNull(start, "start");
    Preconditions.notNull(group, "group");
    NavigableMap<byte[], String> changed = new TreeMap<>(groups);
    changed.put(start.clone(), group);
    return new Routes(changed);
  }

  /** Returns the names of all groups that hold keys. */
  public SortedSet<String> groups() {
    return new TreeSet<>(groups.values());
  }

  /** Returns the group that holds a key. */
  public String groupOf(byte[] key) {
    Preconditions.notNull(key, "key");
    return groups.floorEntry(key).getValue();
  }

  /**
   * Splits a range where the group changes, in the order of the keys. Neighbouring parts belong to
   * different groups. An empty range is one part.
   */
  public List<Part> parts(KeyRange range) {
    Preconditions.notNull(range, "range");
    byte[] start = range.start() == null ? FIRST_KEY : range.start();
    byte[] from = start;
    String group = groupOf(start);
    List<Part> parts = new ArrayList<>();
    for (Map.Entry<byte[], String> next : groups.tailMap(start, false).entrySet()) {
      if (!range.contains(next.getKey())) {
        break;
      } else if (!next.getValue().equals(group)) {
        parts.add(new Part(KeyRange.of(from, next.getKey()), group));
        from = next.getKey();
        group = next.getValue();
      }
    }
    parts.add(new Part(parts.isEmpty() ? range : KeyRange.of(from, range.end()), group));
    return parts;
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o instanceof Routes other && parts(KeyRange.all()).equals(other.parts(KeyRange.all()));
  }

  @Override
  public int hashCode() {
    return parts(KeyRange.all()).hashCode();
  }

  /** Returns the groups in the order of their keys, with the boundaries in hex. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Part part : parts(KeyRange.all())) {
      byte[] start = part.range().start();
      text.append(start == null || start.length == 0 ? "" : ", ")
          .append(part.group())
          .append(" from ")
          .append(start == null ? "" : HexFormat.of().formatHex(start));
    }
    return text.toString();
  }
}
