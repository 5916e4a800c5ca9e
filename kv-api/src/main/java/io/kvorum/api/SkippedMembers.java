// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.util.stream.IntStream.range;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A codec is opaque, so it is asked. A member is skipped if the codec does not
 * write it back, and reads the same value without it. The second test tells a member of a newer
 * version from an old name or format that the codec still reads.
 */

/** Carries the members of a stored JSON value that its codec skips over into an edited value. */
final class SkippedMembers {

  /**
   * The names that the codec writes at one place. The elements of a list share the list's, unless
   * the codec has evidently kept their order: each of them may have another type.
   */
  private record Shape(Map<Object, Shape> members) {
    static Shape of(Object tree) {
      return new Shape(new HashMap<>()).add(tree);
    }

    private Shape add(Object tree) {
      if (tree instanceof Map<?, ?> object) {
        object.forEach(
            (name, value) ->
                members.computeIfAbsent(name, first -> new Shape(new HashMap<>())).add(value));
      } else if (tree instanceof List<?> elements) {
        elements.forEach(this::add);
      }
      return this;
    }

    /**
     * A copy of a tree without some of the members that this shape lacks.
     *
     * @param known the tree as the codec writes it; null if that is uncertain
     */
    Object strip(Object tree, @Nullable Object known, Predicate<Object> isDropped) {
      if (tree instanceof List<?> elements) {
        if (known instanceof List<?> own
            && own.size() == elements.size()
            && range(0, own.size()).allMatch(at -> isPartOf(own.get(at), elements.get(at)))) {
          return range(0, own.size())
              .mapToObj(at -> of(own.get(at)).strip(elements.get(at), own.get(at), isDropped))
              .toList();
        }
        return elements.stream().map(element -> strip(element, null, isDropped)).toList();
      } else if (tree instanceof Map<?, ?> object) {
        Map<Object, Object> rest = new LinkedHashMap<>();
        object.forEach(
            (name, value) -> {
              Shape inner = members.get(name);
              if (inner != null) {
                rest.put(name, inner.strip(value, member(known, name), isDropped));
              } else if (value.equals("null") || !isDropped.test(name)) {
                rest.put(name, value);
              }
            });
        return rest;
      }
      return tree;
    }
  }

  private final ValueComparison<?> values;
  private final byte[] key;

  SkippedMembers(ValueComparison<?> values, byte[] key) {
    this.values = values;
    this.key = key;
  }

  /**
   * Returns the bytes to write for an edit.
   *
   * @throws CodecException if a skipped member has no place in the edited value
   */
  byte[] keep(byte[] stored, byte[] edited) {
    byte[] normalized;
    try {
      normalized = values.normalized(key, stored);
    } catch (CodecException unreadable) {
      return edited; // the caller has not derived its value from this one
    }
    Object before = Arrays.equals(normalized, stored) ? null : JsonTree.split(stored);
    Object known = before == null ? null : JsonTree.split(normalized);
    Object after = known == null ? null : JsonTree.split(edited);
    if (before == null || known == null || after == null) {
      return edited;
    }
    Shape shape = Shape.of(known);
    Set<Object> names = new HashSet<>();
    Object read = shape.strip(before, known, name -> names.add(name) || names.contains(name));
    if (!names.isEmpty() && !readsAs(read, stored)) {
      names.removeIf(name -> !readsAs(shape.strip(before, known, name::equals), stored));
      read = shape.strip(before, known, names::contains);
    }
    if (names.isEmpty()) {
      return edited;
    }
    Object merged = merge(before, read, known, after);
    if (!readsAs(merged, edited)) {
      throw lost("they would change the new value");
    }
    return JsonTree.join(merged);
  }

  private boolean readsAs(Object tree, byte[] encoded) {
    try {
      return values.isSame(key, JsonTree.join(tree), encoded);
    } catch (CodecException unreadable) {
      return false;
    }
  }

  /**
   * @param read the stored tree without its skipped members
   * @param known the stored tree as the codec writes it; null within a list, whose order may differ
   */
  private Object merge(Object stored, Object read, @Nullable Object known, Object edited) {
    if (stored.equals(read)) {
      return edited;
    } else if (stored instanceof List<?> all && edited instanceof List<?> now) {
      return edited.equals(known) ? stored : mergeElements(all, (List<?>) read, now);
    } else if (stored instanceof Map<?, ?> all && edited instanceof Map<?, ?> now) {
      Map<Object, Object> merged = new LinkedHashMap<>(now);
      all.forEach(
          (name, value) -> {
            Object part = ((Map<?, ?>) read).get(name);
            Object written = member(known, name);
            if (part == null) {
              merged.putIfAbsent(name, value);
            } else {
              merged.computeIfPresent(name, (same, own) -> merge(value, part, written, own));
            }
          });
      return merged;
    }
    return edited; // the skipped members go with the part that the edit has removed
  }

  /* An element has no identity but its content, to which the codec may have added members. */
  private List<Object> mergeElements(List<?> stored, List<?> read, List<?> edited) {
    List<Object> merged = new ArrayList<>(edited);
    List<Integer> gone = indexes(stored);
    List<Integer> come = indexes(edited);
    for (BiPredicate<Object, Object> isSame :
        List.<BiPredicate<Object, Object>>of(Object::equals, SkippedMembers::isPartOf)) {
      come.removeIf(
          to -> {
            for (var candidates = gone.iterator(); candidates.hasNext(); ) {
              int from = candidates.next();
              if (isSame.test(read.get(from), edited.get(to))) {
                merged.set(to, merge(stored.get(from), read.get(from), null, edited.get(to)));
                candidates.remove();
                return true;
              }
            }
            return false;
          });
    }
    if (!come.isEmpty() && gone.stream().anyMatch(at -> !stored.get(at).equals(read.get(at)))) {
      throw lost("the edit changes a list element that has them");
    }
    return merged;
  }

  @SuppressWarnings("JdkObsolete") // most elements are taken from the front
  private static List<Integer> indexes(List<?> elements) {
    List<Integer> all = new LinkedList<>();
    elements.forEach(element -> all.add(all.size()));
    return all;
  }

  private static @Nullable Object member(@Nullable Object tree, Object name) {
    return tree instanceof Map<?, ?> members ? members.get(name) : null;
  }

  private static boolean isPartOf(Object part, @Nullable Object whole) {
    return (part instanceof Map<?, ?> some && whole instanceof Map<?, ?> all)
        ? some.entrySet().stream().allMatch(one -> isPartOf(one.getValue(), all.get(one.getKey())))
        : part.equals(whole == null ? "null" : whole);
  }

  private CodecException lost(String why) {
    return new CodecException(
        key,
        "has JSON members that this codec does not know, and they cannot be kept: "
            + why
            + ". Make this change with the version that knows them. If they were removed on"
            + " purpose, call rewriteAll() first");
  }
}
