// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.text.KeyText;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The prefixes of the maps that a node or client has opened on one store. A map within another one
 * would show in its listings, and go with its {@code clear()}. Thread-safe.
 */
public final class MapPrefixes {

  /** Of each of the two sets. */
  static final int MAX_BYTES = 1 << 20;

  // How a table or queue marks its keys; see io.kvorum.records.internal.schema.
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]{1,100}/?");
  private static final Pattern SCHEMA_KEY = Pattern.compile("([^/]+)/schema");
  private static final Pattern KIND = Pattern.compile("\"kind\":\"(table|queue)\"");

  /** None of them begins with another one. */
  private final Prefixes apart = new Prefixes();

  private final Prefixes overlapping = new Prefixes();

  /**
   * Notes a map that must not overlap another one of its kind.
   *
   * @throws InvalidArgumentException if it does
   */
  public void add(byte[] prefix) {
    if (!apart.all.contains(prefix)) {
      addNew(prefix);
    }
  }

  private synchronized void addNew(byte[] prefix) {
    byte[] below = apart.all.lower(prefix);
    byte[] inner = apart.firstWithin(prefix);
    if (below != null && KeyRange.prefix(below).contains(prefix)) {
      throw overlap(below, prefix);
    } else if (inner != null) {
      throw overlap(prefix, inner);
    }
    apart.add(prefix);
  }

  private static InvalidArgumentException overlap(byte[] outer, byte[] inner) {
    return new InvalidArgumentException(
        "the keys under "
            + KeyText.of(inner)
            + " would be entries of the map "
            + KeyText.of(outer)
            + " too. Choose prefixes of which neither begins with the other, and end each with a"
            + " separator, as in \"cart/1/\". To read maps that are stored so, and to copy them"
            + " apart, open the outer one with overlappingMap");
  }

  /** Notes a map that may overlap others. */
  public synchronized void addOverlapping(byte[] prefix) {
    overlapping.add(prefix);
  }

  /**
   * To be called before all entries of a map are removed. Reads the store if the prefix can hold a
   * table or queue.
   *
   * @throws InvalidArgumentException if another map, a table or a queue lies within the prefix
   */
  public static void checkRemovable(ReplicatedKv kv, byte[] prefix) {
    MapPrefixes known = StoreInternals.of(kv).mapPrefixes();
    String other = tableWithin(kv, prefix);
    for (Prefixes maps : List.of(known.apart, known.overlapping)) {
      byte[] inner = maps.firstWithin(prefix);
      other = other == null && inner != null ? "the map " + KeyText.of(inner) : other;
    }
    if (other != null) {
      throw new InvalidArgumentException(
          "cannot remove all entries of the map "
              + KeyText.of(prefix)
              + ", because "
              + other
              + " lies within its prefix. Remove its own entries with"
              + " entries().filter(...).removeAll(), or everything with deletePrefix");
    }
  }

  private static @Nullable String tableWithin(ReplicatedKv kv, byte[] prefix) {
    String text = new String(prefix, UTF_8);
    if (!NAME.matcher(text).matches()) {
      return null;
    }
    KeyRange keys =
        text.endsWith("/")
            ? KeyRange.only((text + "schema").getBytes(UTF_8))
            : KeyRange.prefix(prefix);
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(keys, ReadOptions.linearizable()))) {
      while (cursor.next()) {
        Matcher key = SCHEMA_KEY.matcher(new String(cursor.key(), UTF_8));
        if (key.matches() && !cursor.isLarge()) {
          Matcher kind = KIND.matcher(new String(cursor.value(), UTF_8));
          if (kind.find()) {
            return "the " + kind.group(1) + " " + KeyText.of(key.group(1).getBytes(UTF_8));
          }
        }
      }
    }
    return null;
  }

  /**
   * A service may make a map for each of its users. When this set is full, it forgets the prefixes
   * that share most with the one before them. That one still shows that a shorter prefix overlaps.
   * Any thread reads, one at a time adds.
   */
  private static final class Prefixes {
    private static final int OVERHEAD_BYTES = 64;

    final NavigableSet<byte[]> all = new ConcurrentSkipListSet<>(Arrays::compareUnsigned);
    private long bytes;

    byte @Nullable [] firstWithin(byte[] prefix) {
      byte[] next = all.higher(prefix);
      return next != null && KeyRange.prefix(prefix).contains(next) ? next : null;
    }

    void add(byte[] prefix) {
      bytes += all.add(prefix) ? prefix.length + OVERHEAD_BYTES : 0;
      if (bytes > MAX_BYTES) {
        List<byte[]> sorted = new ArrayList<>(all);
        Comparator<Integer> byShared =
            Comparator.comparingInt(
                at -> at == 0 ? 0 : Arrays.mismatch(sorted.get(at - 1), sorted.get(at)));
        for (int at :
            IntStream.range(0, sorted.size()).boxed().sorted(byShared.reversed()).toList()) {
          if (bytes > MAX_BYTES / 2) {
            all.remove(sorted.get(at));
            bytes -= sorted.get(at).length + OVERHEAD_BYTES;
          }
        }
      }
    }
  }
}
