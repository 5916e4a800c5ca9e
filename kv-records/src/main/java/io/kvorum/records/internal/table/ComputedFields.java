// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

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
          .filter(tree -> asRead(tree).equals(read))
          .findFirst();
    } catch (RuntimeException unreadable) {
      return Optional.empty(); // this version sees no values at all, so the stored ones count
    }
  }

  private Map<String, Object> asRead(Map<String, Object> tree) {
    return Json.object(codec.binding().encode(codec.decode(tree)));
  }
}
