// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows that a record's constructor reads with other indexed values than they store. Other
 * versions and the tools compute entries from the stored values, so a build must store the computed
 * ones in order to index them.
 */
record ComputedFields(Schema schema, Index index, RowCodec<?> codec) {

  /**
   * The tree to store in place of a row. It has the same key, and this version reads it as the same
   * record. Empty if the row needs no change, or if no such tree exists.
   */
  Optional<Map<String, Object>> replacementOf(Map<String, Object> stored, byte[] primaryKey) {
    try {
      Map<String, Object> read = asRead(stored);
      if (index
          .entriesOf(schema.row, read, primaryKey)
          .equals(index.entriesOf(schema.row, stored, primaryKey))) {
        return Optional.empty();
      }
      Map<String, Object> whole = codec.rewrite(read, schema.row, stored);
      Map<String, Object> onlyIndexed = new LinkedHashMap<>(stored);
      for (IndexedField field : index.fields()) {
        onlyIndexed.put(field.path().get(0), whole.get(field.path().get(0)));
      }
      String key = schema.keyField();
      return Stream.of(onlyIndexed, whole)
          .filter(tree -> Objects.equals(tree.get(key), stored.get(key)))
          .filter(tree -> !losesValue(schema.row, stored, tree))
          .filter(tree -> asRead(tree).equals(read))
          .findFirst();
    } catch (RuntimeException unreadable) {
      return Optional.empty(); // this version sees no values at all, so the stored ones count
    }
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

  private Map<String, Object> asRead(Map<String, Object> tree) {
    return Json.object(codec.binding().encode(codec.decode(tree)));
  }
}
