// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.internal.Json;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a migration's mapping. It reads and writes nothing.
 *
 * <p>Two rows are twins if each maps to the key of the other. The old row must be exactly what the
 * new row maps to, so the old table can be deleted without a loss. The new row may hold more.
 *
 * @param isForward whether {@code from} is the old table
 */
public record RowMapping<A, B>(
    TypedRows<A> from,
    TypedRows<B> to,
    Function<? super A, ? extends B> there,
    Function<? super B, ? extends A> back,
    boolean isForward) {

  RowMapping<B, A> reversed() {
    return new RowMapping<>(to, from, back, there, !isForward);
  }

  /** The primary key of a row's twin. */
  byte[] twinKey(byte[] key, A row) {
    return mapping(key, () -> to.keyOf(there.apply(row)));
  }

  /**
   * The twin of a row.
   *
   * @throws InvalidArgumentException if the other table cannot hold the row
   */
  B map(byte[] key, A row) {
    return mapping(key, () -> checked(key, row, there.apply(row)));
  }

  /**
   * The twin of a changed row. What only the new table holds stays, unless the change concerns it:
   * the names "Mary Ann" and "Smith" outlast an edit of the old row's phone number.
   */
  B map(byte[] key, A row, A before, B twinBefore) {
    return isForward
        ? mapping(key, () -> checked(key, row, merged(row, before, twinBefore)))
        : map(key, row);
  }

  /** Whether a row is what its twin maps to. */
  boolean agrees(byte[] key, A row, B twin) {
    return mapping(key, () -> from.codec().tree(row).equals(treeOfBack(twin)));
  }

  /** Whether a twin is exactly what a row maps to, so that it holds nothing more. */
  boolean mapsTo(byte[] key, A row, B twin) {
    return mapping(key, () -> to.codec().tree(there.apply(row)).equals(to.codec().tree(twin)));
  }

  /**
   * Whether a write has set a value that the other table cannot hold.
   *
   * @param before null for an insert
   */
  boolean addsUnmapped(byte[] key, A row, @Nullable A before) {
    Map<String, Object> tree = from.codec().tree(row);
    List<List<String>> changed =
        differences(tree, before == null ? null : from.codec().tree(before));
    return mapping(key, () -> differences(tree, treeOfBack(there.apply(row)))).stream()
        .anyMatch(path -> overlaps(path, changed));
  }

  private B checked(byte[] key, A row, B twin) {
    if (isForward) {
      List<List<String>> lost = differences(from.codec().tree(row), treeOfBack(twin));
      if (!lost.isEmpty()) {
        String field = from.codec().shape().newestName(lost.get(0).subList(0, 1));
        throw new IllegalArgumentException("mapping it there and back changes field " + field);
      }
    } else if (!Arrays.equals(from.keyOf(back.apply(twin)), key)) {
      throw new IllegalArgumentException("mapping it there and back changes its key");
    }
    return twin;
  }

  /*
   * Keeps each value of the twin that maps the same from the row before and after its change. Then
   * takes back those that have a part in a wrong field, as the given name when only the family name
   * of a split has changed.
   */
  private B merged(A row, A before, B twinBefore) {
    B fresh = there.apply(row);
    Map<String, Object> now = to.codec().tree(fresh);
    Map<String, Object> then = to.codec().tree(there.apply(before));
    Map<String, Object> stored = to.codec().tree(twinBefore);
    List<List<String>> kept = differences(then, stored);
    List<List<String>> changed = differences(then, now);
    kept.removeIf(path -> overlaps(path, changed));
    if (kept.isEmpty()) {
      return fresh;
    }
    Map<String, Object> tree = now;
    for (List<String> path : kept) {
      tree = withValueOf(stored, path, tree);
    }
    for (List<String> path : kept) {
      Map<String, Object> got = treeOfBack(to.codec().decode(tree));
      List<List<String>> wrong = differences(got, from.codec().tree(row));
      if (wrong.isEmpty()) {
        break;
      }
      Map<String, Object> without = withValueOf(now, path, tree);
      if (differences(got, treeOfBack(to.codec().decode(without))).stream()
          .anyMatch(field -> overlaps(field, wrong))) {
        tree = without;
      }
    }
    return to.codec().decode(tree);
  }

  private Map<String, Object> treeOfBack(B twin) {
    return from.codec().tree(back.apply(twin));
  }

  private <T> T mapping(byte[] key, Supplier<T> applicationCode) {
    try {
      return applicationCode.get();
    } catch (RuntimeException e) {
      InvalidArgumentException refusal =
          new InvalidArgumentException(
              from.show(key)
                  + " does not fit table \""
                  + to.store().name
                  + "\": "
                  + (e instanceof IllegalArgumentException ? e.getMessage() : e));
      refusal.initCause(e);
      throw refusal;
    }
  }

  /** The paths at which two trees differ. A list is one value. */
  private static List<List<String>> differences(@Nullable Object one, @Nullable Object other) {
    List<List<String>> paths = new ArrayList<>();
    if (one instanceof Map<?, ?> a
        && other instanceof Map<?, ?> b
        && a.keySet().equals(b.keySet())) {
      for (String name : Json.object(a).keySet()) {
        differences(a.get(name), b.get(name))
            .forEach(rest -> paths.add(Stream.concat(Stream.of(name), rest.stream()).toList()));
      }
    } else if (!Objects.equals(one, other)) {
      paths.add(List.of());
    }
    return paths;
  }

  private static boolean overlaps(List<String> path, List<List<String>> others) {
    for (List<String> other : others) {
      int common = Math.min(path.size(), other.size());
      if (path.subList(0, common).equals(other.subList(0, common))) {
        return true;
      }
    }
    return false;
  }

  /** A copy of a tree, with the value that another tree has at a path. */
  private static Map<String, Object> withValueOf(
      Map<String, Object> other, List<String> path, Map<String, Object> tree) {
    String name = path.get(0);
    Map<String, Object> copy = new LinkedHashMap<>(tree);
    copy.put(
        name,
        path.size() == 1
            ? other.get(name)
            : withValueOf(
                Json.object(other.get(name)),
                path.subList(1, path.size()),
                Json.object(tree.get(name))));
    return copy;
  }
}
