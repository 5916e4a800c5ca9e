// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.InvalidArgumentException;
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
import org.jspecify.annotations.Nullable;

/**
 * Handles the rows that a record's constructor reads with other indexed values than they store.
 * Other versions and the tools compute entries from the stored values, so a build can index a
 * computed value only by storing it. It stores one only in a gap: in place of a value that is
 * absent, null, the default or an empty collection.
 */
record ComputedFields(RowStore table, Schema schema, Index index, RowCodec<?> codec) {

  /**
   * Returns the row with its gaps filled; null if it needs no change.
   *
   * @throws InvalidArgumentException if the index would miss the row even then
   */
  @Nullable Map<String, Object> filled(Map<String, Object> stored, byte[] primaryKey) {
    Map<String, Object> read;
    try {
      Object row = codec.decode(stored);
      if (keepsIndexedFields(row, stored)) {
        return null;
      }
      read = Json.object(codec.binding().encode(row));
    } catch (RuntimeException unreadable) {
      return null; // this version sees no values at all, so the stored ones count
    }
    if (indexesAlike(index, stored, read, primaryKey)) {
      return null;
    }
    Map<String, Object> computed =
        codec.rewrite(read, schema.row, null); // with all versions' fields
    Map<String, Object> tree = stored;
    for (IndexedField field : index.fields()) {
      Index alone = new Index(schema.name, index.name(), index.id(), List.of(field), false, false);
      if (!indexesAlike(alone, stored, read, primaryKey)) {
        tree = Json.object(fill(schema.row, field.path(), tree, computed));
        if (!indexesAlike(alone, tree, read, primaryKey)) {
          throw refusal("changes the stored value of " + field.describe(schema.row), primaryKey);
        }
      }
    }
    String key = schema.keyField();
    if (!Objects.equals(tree.get(key), stored.get(key))) {
      throw refusal("changes the stored value of the key " + nameOf(key), primaryKey);
    }
    checkReadsAs(tree, read, primaryKey);
    return tree;
  }

  /* The usual case, without encoding the other fields or any entry. */
  private boolean keepsIndexedFields(Object row, Map<String, Object> stored) {
    for (Binding.Field field : ((Binding.OfRecord) codec.binding()).fields()) {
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

  private boolean indexesAlike(
      Index in, Map<String, Object> one, Map<String, Object> other, byte[] primaryKey) {
    return in.entriesOf(schema.row, one, primaryKey)
        .equals(in.entriesOf(schema.row, other, primaryKey));
  }

  /** Copies the computed value at a path into a gap on that path. Changes no argument. */
  private static @Nullable Object fill(
      Shape shape, List<String> path, @Nullable Object stored, @Nullable Object computed) {
    if (stored == null || shape.isDefault(stored) || stored.equals(List.of())) {
      return computed;
    } else if (path.isEmpty() || computed == null) {
      return stored;
    }
    String step = path.get(0);
    Shape inner = requireNonNull(shape.child(step));
    List<String> rest = path.subList(1, path.size());
    if (step.equals(Shape.ELEMENTS)) {
      List<@Nullable Object> elements = new ArrayList<>(Json.array(stored));
      List<?> others = Json.array(computed);
      for (int i = 0; elements.size() == others.size() && i < others.size(); i++) {
        elements.set(i, fill(inner, rest, elements.get(i), others.get(i)));
      }
      return elements;
    }
    Map<String, Object> record = new LinkedHashMap<>(Json.object(stored));
    record.put(
        step, fill(inner, rest, shape.valueOf(step, record), Json.object(computed).get(step)));
    return record;
  }

  private void checkReadsAs(
      Map<String, Object> filled, Map<String, Object> read, byte[] primaryKey) {
    Map<String, Object> again;
    try {
      again = Json.object(codec.binding().encode(codec.decode(filled)));
    } catch (RuntimeException e) {
      throw refusal("refuses the row once its computed value is stored (" + e + ")", primaryKey);
    }
    for (String field : read.keySet()) {
      if (!Objects.equals(read.get(field), again.get(field))) {
        throw refusal(
            "gives " + nameOf(field) + " another value when it reads the filled row", primaryKey);
      }
    }
  }

  private String nameOf(String storedField) {
    return schema.row.newestName(List.of(storedField));
  }

  /* The id of an index is never used again, so no backfill with this name is complete. */
  private InvalidArgumentException refusal(String deed, byte[] primaryKey) {
    return new InvalidArgumentException(
        "index \""
            + index.name()
            + "\" of table \""
            + schema.name
            + "\" would miss row "
            + table.show(primaryKey)
            + ": the constructor of "
            + codec.type().getSimpleName()
            + " "
            + deed
            + ". To overwrite such values, open the table without this index, and call"
            + " table.backfill(\"store-"
            + index.id()
            + "\", (tx, row) -> table.in(tx).update(row."
            + nameOf(schema.keyField())
            + "(), same -> same)). To keep them, index lower() or an added field");
  }
}
