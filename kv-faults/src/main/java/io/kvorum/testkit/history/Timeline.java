// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The states that a store would pass through if the writes happened in a given order. Each state
 * has a position: the n-th commit, counted from 1, is at {@code n * STEP}, and the gaps between are
 * for writes whose timestamp is not known. At 0 the store is empty.
 */
final class Timeline {

  /** The distance of two commits. */
  static final long STEP = 1L << 32;

  /**
   * The version that a write left at a key.
   *
   * @param value null: the write deleted the key
   */
  record Version(@Nullable String value, Operation writer) {}

  private final NavigableMap<String, NavigableMap<Long, Version>> versions = new TreeMap<>();

  /**
   * @param keys every key that the history names: a prefix delete is spelled out over them
   */
  Timeline(Collection<String> keys) {
    keys.forEach(key -> versions.put(key, new TreeMap<>()));
  }

  /** Applies a write at a position. */
  void insert(Operation write, long position) {
    for (Effect effect : write.effects()) {
      Version version = new Version(effect instanceof Effect.Put put ? put.value() : null, write);
      touchedBy(effect).forEach(ofKey -> ofKey.put(position, version));
    }
  }

  /** Takes back {@link #insert}. */
  void remove(Operation write, long position) {
    write.effects().forEach(effect -> touchedBy(effect).forEach(ofKey -> ofKey.remove(position)));
  }

  /** The newest version of the key at a position, a deletion included; null: none yet. */
  @Nullable Version at(String key, long position) {
    NavigableMap<Long, Version> ofKey = versions.get(key);
    var entry = ofKey == null ? null : ofKey.floorEntry(position);
    return entry == null ? null : entry.getValue();
  }

  /** The value of the key at a position; null: there is none. */
  @Nullable String valueAt(String key, long position) {
    Version version = at(key, position);
    return version == null ? null : version.value();
  }

  /** All versions of a key by their position. */
  NavigableMap<Long, Version> versions(String key) {
    NavigableMap<Long, Version> ofKey = versions.get(key);
    return ofKey == null
        ? Collections.emptyNavigableMap()
        : Collections.unmodifiableNavigableMap(ofKey);
  }

  /** The entries that a scan of the range would return at a position. */
  List<Observation.Entry> scanAt(Observation.Range range, long position) {
    List<Observation.Entry> found = new ArrayList<>();
    NavigableMap<String, NavigableMap<Long, Version>> keys = within(range.start(), range.end());
    for (var key : (range.descending() ? keys.descendingMap() : keys).entrySet()) {
      if (found.size() == range.limit()) {
        break;
      }
      var entry = key.getValue().floorEntry(position);
      String value = entry == null ? null : entry.getValue().value();
      if (value != null) {
        found.add(new Observation.Entry(key.getKey(), value));
      }
    }
    return found;
  }

  /** The first position in {@code [low, high]} at which all the observations match; -1: none. */
  long firstMatch(List<Observation> observations, long low, long high) {
    if (low > high) {
      return -1;
    }
    if (matches(observations, low)) {
      return low;
    }
    for (long change : changes(observations, low, high)) {
      if (matches(observations, change)) {
        return change;
      }
    }
    return -1;
  }

  /** Whether all the observations match the state at the position. */
  boolean matches(List<Observation> observations, long position) {
    for (Observation seen : observations) {
      if (seen instanceof Observation.Point point) {
        if (!Objects.equals(point.value(), valueAt(point.key(), position))) {
          return false;
        }
      } else {
        Observation.Range range = (Observation.Range) seen;
        if (!range.entries().equals(scanAt(range, position))) {
          return false;
        }
      }
    }
    return true;
  }

  private Collection<Long> changes(List<Observation> observations, long low, long high) {
    if (observations.size() == 1 && observations.get(0) instanceof Observation.Point point) {
      return versions(point.key()).subMap(low, false, high, true).keySet();
    }
    TreeSet<Long> changes = new TreeSet<>();
    for (Observation seen : observations) {
      if (seen instanceof Observation.Point point) {
        changes.addAll(versions(point.key()).subMap(low, false, high, true).keySet());
      } else {
        Observation.Range range = (Observation.Range) seen;
        for (NavigableMap<Long, Version> ofKey : within(range.start(), range.end()).values()) {
          changes.addAll(ofKey.subMap(low, false, high, true).keySet());
        }
      }
    }
    return changes;
  }

  /** The known keys of a range. */
  NavigableMap<String, NavigableMap<Long, Version>> within(
      @Nullable String start, @Nullable String end) {
    if (start != null && end != null && start.compareTo(end) >= 0) {
      return Collections.emptyNavigableMap();
    }
    NavigableMap<String, NavigableMap<Long, Version>> keys =
        start == null ? versions : versions.tailMap(start, true);
    return end == null ? keys : keys.headMap(end, false);
  }

  private Collection<NavigableMap<Long, Version>> touchedBy(Effect effect) {
    if (effect instanceof Effect.Put put) {
      return List.of(versionsOf(put.key()));
    } else if (effect instanceof Effect.Delete delete) {
      return List.of(versionsOf(delete.key()));
    }
    String prefix = ((Effect.DeletePrefix) effect).prefix();
    return versions.subMap(prefix, prefix + Character.MAX_VALUE).values();
  }

  private NavigableMap<Long, Version> versionsOf(String key) {
    NavigableMap<Long, Version> ofKey = versions.get(key);
    if (ofKey == null) {
      throw new IllegalArgumentException("unknown key " + key);
    }
    return ofKey;
  }
}
