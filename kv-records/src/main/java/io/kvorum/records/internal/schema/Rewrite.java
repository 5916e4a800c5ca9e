// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Json;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Completes a row that this version has encoded with the fields that only other versions know. */
public final class Rewrite {

  /*
   * A Java record has no room for unknown fields, so they are copied from the stored row, in the
   * transaction of the write. That needs the predecessor of each nested record: the record in the
   * same field, the one under the same map key, or the list element with the same known fields.
   *
   * A record without a successor was deleted, and one without a predecessor is new. If a write has
   * both for one class, it may instead have edited or moved the record. Nothing tells which, so the
   * write is refused if the old record has an unknown field with a value other than its default.
   * Likewise, a record whose known fields leave one place and appear in another may have moved. The
   * write is refused if the unknown fields of the two places differ.
   *
   * Unknown fields without a stored value are written with their defaults: a running version that
   * needs such a field may have opened the table before the field had a default.
   */

  private final Map<Class<?>, String> droppedFields = new LinkedHashMap<>();
  private final Set<Class<?>> created = new HashSet<>();

  private final Map<Known, Set<Map<String, Object>>> departures = new HashMap<>();
  private final List<Arrival> arrivals = new ArrayList<>();

  private record Known(Class<?> type, @Nullable Object tree) {}

  private record Arrival(Known known, String path, Map<String, Object> unknown) {}

  private Rewrite() {}

  /**
   * Returns the tree to store. Changes none of its arguments.
   *
   * @param shape at least as recent as the stored tree
   * @throws SchemaException if a field might be lost
   */
  public static @Nullable Object of(
      String table,
      Binding binding,
      Shape shape,
      @Nullable Object encoded,
      @Nullable Object stored) {
    Rewrite rewrite = new Rewrite();
    Object merged = rewrite.merge(binding, shape, encoded, Floats.respelled(shape, stored));
    rewrite.droppedFields.keySet().retainAll(rewrite.created);
    rewrite.arrivals.forEach(rewrite::checkMove);
    if (!rewrite.droppedFields.isEmpty()) {
      throw new SchemaException(
          table,
          "the write was refused, because it would lose field "
              + String.join(", ", rewrite.droppedFields.values())
              + ", which this version of the application does not know. Write from a version"
              + " that knows the field. If the field is obsolete, declare it as removed");
    }
    return merged;
  }

  /** The fields of a stored tree that this version cannot see, unless they have their defaults. */
  public static Collection<String> unknownFields(Binding binding, Shape shape, Object stored) {
    Rewrite deletion = new Rewrite();
    deletion.merge(binding, shape, null, stored);
    return deletion.droppedFields.values();
  }

  private void checkMove(Arrival arrival) {
    for (Map<String, Object> left : departures.getOrDefault(arrival.known(), Set.of())) {
      Stream.concat(left.entrySet().stream(), arrival.unknown().entrySet().stream())
          .filter(field ->
              !left.entrySet().contains(field) || !arrival.unknown().entrySet().contains(field))
          .forEach(field ->
              droppedFields.putIfAbsent(arrival.known().type(), arrival.path() + field.getKey()));
    }
  }

  private @Nullable Object merge(
      Binding declared, Shape shape, @Nullable Object now, @Nullable Object old) {
    Binding binding = declared.unwrapped();
    Object merged = now;
    if (now == null && old == null) {
      return null;
    } else if (binding instanceof Binding.OfRecord record) {
      merged = mergeRecord(record, shape, now, old);
    } else if (binding instanceof Binding.OfSealed sealed) {
      merged = mergeCase(sealed, shape, object(now), object(old));
    } else if (binding instanceof Binding.OfMap map) {
      merged = mergeMap(map.element(), requireNonNull(shape.element), object(now), object(old));
    } else if (binding instanceof Binding.OfCollection list
        && !(list.element() instanceof Binding.OfScalar)) {
      merged = mergeList(list.element(), requireNonNull(shape.element), array(now), array(old));
    }
    return now == null ? null : merged;
  }

  private Object mergeRecord(
      Binding.OfRecord record, Shape shape, @Nullable Object now, @Nullable Object old) {
    Class<?> type = record.constructor().getDeclaringClass();
    if (old == null) {
      created.add(type);
    }
    Map<String, Object> merged = new LinkedHashMap<>();
    for (Binding.Field field : record.fields()) {
      String name = field.storedName();
      Shape own = shape.field(name);
      Object before =
          old == null || object(old).containsKey(name)
              ? object(old).get(name)
              : Floats.respelled(own, own.defaultValue);
      merged.put(name, merge(field.binding(), own, object(now).get(name), before));
    }
    Map<String, Object> unknown = new LinkedHashMap<>();
    for (Map.Entry<String, Object> field : object(old).entrySet()) {
      String name = field.getKey();
      if (!merged.containsKey(name)) {
        merged.put(name, field.getValue());
        Shape own = shape.fields.get(name);
        boolean isDefault =
            own == null
                ? shape.storedName(name).isPresent() // left by a mistaken field
                : own.isDefault(field.getValue());
        if (!isDefault && !record.removed().contains(name)) {
          unknown.put(name, field.getValue());
        }
      }
    }
    if (now == null) {
      unknown.keySet().forEach(name -> droppedFields.putIfAbsent(type, record.path() + name));
    }
    if (!record.path().isEmpty()) { // a row cannot move
      Object known = asKnown(record, old);
      if (old != null && !Objects.equals(known, now)) {
        departures.computeIfAbsent(new Known(type, known), any -> new HashSet<>()).add(unknown);
      }
      if (now != null && !now.equals(known)) {
        arrivals.add(new Arrival(new Known(type, now), record.path(), unknown));
      }
    }
    shape.fields.forEach((name, field) -> {
      if (!merged.containsKey(name)) {
        merged.put(name, field.defaultValue);
      }
    });
    return merged;
  }

  private Object mergeCase(
      Binding.OfSealed sealed, Shape shape, Map<String, Object> now, Map<String, Object> old) {
    Map<String, Object> merged = new LinkedHashMap<>();
    sealed
        .cases()
        .forEach((name, record) ->
            merged.compute(
                name, (_, _) -> merge(record, shape.field(name), now.get(name), old.get(name))));
    return merged;
  }

  private Object mergeMap(
      Binding element, Shape shape, Map<String, Object> now, Map<String, Object> old) {
    Map<String, Object> merged = new LinkedHashMap<>();
    now.forEach((key, value) -> merged.put(key, merge(element, shape, value, old.get(key))));
    old.forEach((key, value) -> {
      if (!now.containsKey(key)) {
        merge(element, shape, null, value);
      }
    });
    return merged;
  }

  private Object mergeList(Binding element, Shape shape, List<?> now, List<?> old) {
    Map<Object, List<Object>> alike = new LinkedHashMap<>();
    for (Object each : old) {
      alike.computeIfAbsent(asKnown(element, each), any -> new ArrayList<>()).add(each);
    }
    Map<Object, Integer> uses = new HashMap<>();
    List<Object> merged = new ArrayList<>();
    for (Object each : now) {
      List<Object> candidates = alike.getOrDefault(each, List.of());
      int next = uses.merge(each, 1, Integer::sum) - 1;
      merged.add(
          merge(element, shape, each, next < candidates.size() ? candidates.get(next) : null));
    }
    alike.forEach((known, candidates) -> {
      int kept = uses.getOrDefault(known, 0);
      if (kept < candidates.size()) {
        candidates.forEach(each -> merge(element, shape, null, each));
        if (kept > 0 && new HashSet<>(candidates).size() > 1) {
          merge(element, shape, known, null); // nothing tells which of them were kept
        }
      }
    });
    return merged;
  }

  /** The tree that this version writes for a stored element that it has read and not changed. */
  private static @Nullable Object asKnown(Binding element, @Nullable Object stored) {
    try {
      return element.encode(element.decode(stored));
    } catch (RuntimeException unreadable) {
      return stored; // this version cannot have read it, so it has no successor
    }
  }

  private static Map<String, Object> object(@Nullable Object node) {
    return node == null ? Map.of() : Json.object(node);
  }

  private static List<?> array(@Nullable Object node) {
    return node == null ? List.of() : Json.array(node);
  }
}
