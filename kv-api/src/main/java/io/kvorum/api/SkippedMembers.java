// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static io.kvorum.api.JsonTree.LEFT_OUT;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/*
 * Implementation notes. A codec is opaque, so it is asked. A member is skipped if the codec does not
 * write it back, and reads the same value without it. The second test tells a member of a newer
 * version from an old name or format that the codec still reads. A null may read like no member at
 * all, so the codec is asked with a value in its place that fits no field.
 *
 * A codec may reorder a list, so the counterpart of a stored element is a guess. An element is only
 * ever carried over whole. A wrong guess therefore changes the value, which the last check refuses.
 */

/** Carries the members of a stored JSON value that its codec skips over into an edited value. */
final class SkippedMembers {

  private static final String NULL = "null";
  private static final String MISFIT = "[[{}]]";

  /**
   * A member that the codec does not write back.
   *
   * @param probe takes the place of the value when the codec is asked
   * @param type stands for the type of the member's object
   * @param renamed the value that the codec writes instead, if the name is an alias
   */
  private record Suspect(
      Map.Entry<Object, Object> member, Object value, String probe, int type, Object renamed) {
    List<?> question() {
      return List.of(member.getKey(), probe, type);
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
    Object read = after == null ? null : JsonTree.split(stored);
    if (before == null || known == null || after == null || read == null) {
      return edited;
    }
    List<Suspect> suspects = new ArrayList<>();
    findSuspects(read, known, suspects);
    while (!suspects.isEmpty() && !leaveOut(suspects, read, stored)) {
      List<Suspect> belowAliases = new ArrayList<>();
      for (var alike : suspects.stream().collect(groupingBy(Suspect::question)).values()) {
        if (!leaveOut(alike, read, stored)) {
          alike.forEach(alias -> findSuspects(alias.value, alias.renamed, belowAliases));
        }
      }
      suspects = belowAliases;
    }
    if (read.equals(before)) {
      return edited;
    }
    Object merged = merge(before, read, known, after);
    if (!readsAs(merged, edited)) {
      throw lost("they would change the new value");
    }
    return JsonTree.join(merged);
  }

  /**
   * @param known the tree as the codec writes it; {@link #NULL} if that is uncertain
   */
  private static void findSuspects(Object tree, Object known, List<Suspect> found) {
    if (tree instanceof List<?> elements) {
      List<Object> written = counterparts(elements, known);
      for (int i = 0; i < elements.size(); i++) {
        findSuspects(elements.get(i), written.get(i), found);
      }
    } else if (tree instanceof Map<?, ?> object) {
      Map<Object, Object> written = members(known);
      List<Object> added =
          written.entrySet().stream()
              .filter(one -> !object.containsKey(one.getKey()))
              .map(Map.Entry::getValue)
              .filter(value -> !(value instanceof String))
              .toList();
      int type = written.keySet().hashCode();
      for (Map.Entry<Object, Object> member : members(object).entrySet()) {
        Object value = member.getValue();
        Object own = written.get(member.getKey());
        if (own != null) {
          findSuspects(value, own, found);
        } else {
          String probe = value.equals(NULL) || known.equals(NULL) ? MISFIT : LEFT_OUT;
          found.add(
              new Suspect(member, value, probe, type, added.size() == 1 ? added.get(0) : NULL));
        }
      }
    }
  }

  /** Leaves these members out of their tree if the codec skips them all. */
  private boolean leaveOut(List<Suspect> suspects, Object tree, byte[] stored) {
    suspects.forEach(one -> one.member.setValue(one.probe));
    boolean areSkipped = readsAs(tree, stored);
    suspects.forEach(one -> one.member.setValue(areSkipped ? LEFT_OUT : one.value));
    return areSkipped;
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
   * @param known the stored tree as the codec writes it
   */
  private Object merge(Object stored, Object read, Object known, Object edited) {
    if (stored.equals(read)) {
      return edited;
    } else if (edited.equals(known)) {
      return stored;
    } else if (stored instanceof List<?> all && edited instanceof List<?> now) {
      return mergeElements(all, (List<?>) read, counterparts(all, known), now);
    } else if (stored instanceof Map<?, ?> all && edited instanceof Map<?, ?> now) {
      Map<Object, Object> merged = new LinkedHashMap<>(now);
      all.forEach((name, value) -> {
        Object part = members(read).getOrDefault(name, LEFT_OUT);
        Object written = members(known).get(name);
        if (part.equals(LEFT_OUT)) {
          merged.putIfAbsent(name, value);
        } else if (written != null) {
          merged.computeIfPresent(name, (same, own) -> merge(value, part, written, own));
        } else if (!withoutNullMembers(part).equals(withoutNullMembers(value))) {
          throw lost("they lie within a member that the codec does not write under its name");
        }
      });
      return merged;
    }
    return edited; // the skipped members go with the part that the edit has removed
  }

  /* An element has no identity but what the codec writes for it. */
  private List<Object> mergeElements(List<?> stored, List<?> read, List<?> known, List<?> edited) {
    Map<Object, List<Object>> twins = new HashMap<>();
    for (int i = 0; i < stored.size(); i++) {
      twins.computeIfAbsent(known.get(i), first -> new ArrayList<>()).add(stored.get(i));
    }
    Map<Object, Integer> taken = new HashMap<>();
    List<Object> merged = new ArrayList<>();
    boolean hasNew = false;
    for (Object element : edited) {
      List<Object> same = twins.getOrDefault(element, List.of());
      int count = taken.merge(element, 1, Integer::sum);
      hasNew |= count > same.size();
      merged.add(count > same.size() ? element : same.get(count - 1));
    }
    Set<Object> plain = withoutNulls(read);
    for (var group : twins.entrySet()) {
      List<Object> same = group.getValue();
      Set<Object> withValues = withoutNulls(same);
      int kept = taken.getOrDefault(group.getKey(), 0);
      if (kept < same.size()
          && !plain.containsAll(withValues)
          && (hasNew || (kept > 0 && withValues.size() > 1))) {
        throw lost("the edit changes a list element that has them, or one that reads the same");
      }
    }
    return merged;
  }

  /* A skipped member that is null holds nothing that could be lost. */
  private static Set<Object> withoutNulls(List<?> elements) {
    return elements.stream().map(SkippedMembers::withoutNullMembers).collect(toSet());
  }

  private static Object withoutNullMembers(Object tree) {
    if (tree instanceof List<?> elements) {
      return elements.stream().map(SkippedMembers::withoutNullMembers).toList();
    }
    return tree instanceof Map
        ? members(tree).entrySet().stream()
            .filter(
                member -> !member.getValue().equals(NULL) && !member.getValue().equals(LEFT_OUT))
            .collect(toMap(Map.Entry::getKey, member -> withoutNullMembers(member.getValue())))
        : tree;
  }

  /** For each stored element the one that the codec most likely writes for it. */
  private static List<Object> counterparts(List<?> stored, Object known) {
    List<?> all = known instanceof List<?> some && !some.isEmpty() ? some : List.of(NULL);
    Set<Object> unchanged = new HashSet<>(all);
    List<Object> found = new ArrayList<>();
    for (Object element : stored) {
      Object inPlace = all.get(Math.min(found.size(), all.size() - 1));
      found.add(
          unchanged.contains(element)
              ? element
              : Stream.concat(
                      Stream.of(inPlace), element instanceof Map ? all.stream() : Stream.of())
                  .filter(other -> agree(element, other))
                  .findFirst()
                  .orElse(inPlace));
    }
    return found;
  }

  /** Whether two trees have members in common, and differ in none of those, apart from lists. */
  private static boolean agree(Object one, Object other) {
    Map<Object, Object> theirs = members(other);
    for (Map.Entry<Object, Object> member : members(one).entrySet()) {
      Object value = theirs.get(member.getKey());
      if (value != null && !agree(member.getValue(), value)) {
        return false;
      }
    }
    return one instanceof List
        || one.equals(other)
        || !Collections.disjoint(members(one).keySet(), theirs.keySet());
  }

  @SuppressWarnings("unchecked") // see JsonTree
  private static Map<Object, Object> members(Object tree) {
    return tree instanceof Map ? (Map<Object, Object>) tree : Map.of();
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
