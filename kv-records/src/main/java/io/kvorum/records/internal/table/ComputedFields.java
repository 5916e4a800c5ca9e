// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows that a record's constructor reads with other indexed values than they store. Other
 * versions and the tools compute entries from the stored values, so a build can index a computed
 * value only by storing it. {@link IndexedValueEdit} says which values it may store.
 */
record ComputedFields(Schema schema, Index index, RowCodec<?> codec) {

  /**
   * A row that this version reads with other indexed values.
   *
   * @param asRead the entries of those values
   * @param replacement the tree to store, if the row may change. It has the same key, and this
   *     version reads it as the same record
   */
  record Mismatch(Set<Index.Entry> asRead, @Nullable Map<String, Object> replacement) {}

  /** Empty if the row has these entries also as this version reads it, or if it cannot read it. */
  Optional<Mismatch> mismatchOf(
      Map<String, Object> stored, Set<Index.Entry> entries, byte[] primaryKey) {
    Map<String, Object> read;
    Set<Index.Entry> asRead;
    try {
      Object row = codec.decode(stored);
      if (keepsIndexedFields(row, stored)) {
        return Optional.empty();
      }
      read = Json.object(codec.binding().encode(row));
      asRead = index.entriesOf(schema.row, read, primaryKey);
    } catch (RuntimeException unreadable) {
      return Optional.empty(); // this version sees no values at all, so the stored ones count
    }
    return asRead.equals(entries)
        ? Optional.empty()
        : Optional.of(new Mismatch(asRead, replacementOf(stored, read)));
  }

  /* The usual case, without encoding the other fields or any entry. */
  private boolean keepsIndexedFields(Object row, Map<String, Object> stored) {
    for (Binding.Field field : codec.binding().fields()) {
      String name = field.storedName();
      for (IndexedField indexed : index.fields()) {
        if (indexed.path().get(0).equals(name)
            && !Objects.equals(
                field.binding().encode(field.of(row)), schema.row.valueOf(name, stored))) {
          return false;
        }
      }
    }
    return true;
  }

  private @Nullable Map<String, Object> replacementOf(
      Map<String, Object> stored, Map<String, Object> read) {
    Map<String, Object> computed;
    try {
      computed = codec.rewrite(read, schema.row, stored);
    } catch (SchemaException losesUnknownField) {
      return null;
    }
    Object tree = stored;
    boolean fillsGap = false;
    for (IndexedField field : index.fields()) {
      IndexedValueEdit edit = new IndexedValueEdit(field, index.isUnique());
      tree = edit.apply(schema.row, tree, computed);
      fillsGap |= edit.hasFilledGap();
    }
    Predicate<@Nullable Object> readsTheSame = other -> readsAs(other, read);
    if (!readsTheSame.test(tree)) {
      if (!fillsGap || !readsTheSame.test(computed)) {
        return null;
      }
      tree = withFewestChanges(tree, computed, readsTheSame); // the constructor has moved a value
    }
    Map<String, Object> replacement = Json.object(tree);
    String key = schema.keyField();
    return replacement.equals(stored)
            || !Objects.equals(replacement.get(key), stored.get(key))
            || losesValue(schema.row, stored, replacement)
        ? null
        : replacement;
  }

  /**
   * Takes from an acceptable tree only the parts without which the wanted one is not acceptable.
   */
  private static @Nullable Object withFewestChanges(
      @Nullable Object wanted,
      @Nullable Object acceptable,
      Predicate<@Nullable Object> isAcceptable) {
    if (Objects.equals(wanted, acceptable) || isAcceptable.test(wanted)) {
      return wanted;
    } else if (wanted instanceof Map<?, ?> && acceptable instanceof Map<?, ?>) {
      Map<String, Object> parts = new LinkedHashMap<>(Json.object(acceptable));
      for (Map.Entry<String, Object> field : Json.object(wanted).entrySet()) {
        String name = field.getKey();
        Predicate<@Nullable Object> fits =
            part -> {
              parts.put(name, part);
              return isAcceptable.test(parts);
            };
        if (parts.containsKey(name)) {
          parts.put(name, withFewestChanges(field.getValue(), parts.get(name), fits));
        } else if (!fits.test(field.getValue())) {
          parts.remove(name);
        }
      }
      return parts;
    } else if (wanted instanceof List<?> old
        && acceptable instanceof List<?> next
        && old.size() == next.size()) {
      List<@Nullable Object> parts = new ArrayList<>(next);
      for (int i = 0; i < parts.size(); i++) {
        int at = i;
        Predicate<@Nullable Object> fits =
            part -> {
              parts.set(at, part);
              return isAcceptable.test(parts);
            };
        parts.set(at, withFewestChanges(old.get(at), next.get(at), fits));
      }
      return parts;
    }
    return acceptable;
  }

  /*
   * A constructor that stamps the time looks constant within one tick of its clock, and the row has
   * the only record of the earlier time. So of single values, only texts and gaps are replaced.
   */
  private static boolean losesValue(Shape shape, @Nullable Object stored, @Nullable Object next) {
    if (stored == null
        || stored.equals(next)
        || stored.equals(shape.defaultValue)
        || shape.element != null) {
      return false;
    } else if (stored instanceof Map<?, ?> before && next instanceof Map<?, ?> after) {
      return shape.fields.keySet().stream()
          .anyMatch(name -> losesValue(shape.field(name), before.get(name), after.get(name)));
    }
    return !"String".equals(shape.type);
  }

  private boolean readsAs(@Nullable Object tree, Map<String, Object> read) {
    try {
      return read.equals(codec.binding().encode(codec.decode(Json.object(tree))));
    } catch (RuntimeException refusedByConstructor) {
      return false;
    }
  }
}
