// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyValue;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The entries of those listed rows that a build need not change. Only the record's constructor can
 * tell which these are, so the build's own thread finds them before the step.
 */
final class PlainRows {

  private record Plain(byte[] value, Set<Index.Entry> entries) {}

  private final Schema schema;
  private final Map<ByteBuffer, Plain> byKey = new HashMap<>();

  private PlainRows(Schema schema) {
    this.schema = schema;
  }

  /** Ends at the first other row, or when the entries would fill a step. */
  static PlainRows of(List<KeyValue> rows, ComputedFields computed) {
    PlainRows plain = new PlainRows(computed.schema());
    long bytes = 0;
    for (int i = 0; i < rows.size() && bytes < BuildStep.BYTES; i++) {
      KeyValue row = rows.get(i);
      byte[] primaryKey = computed.table().primaryKey(row.key());
      try {
        Map<String, Object> stored = computed.codec().parse(row.value());
        var entries = computed.index().entriesOf(computed.schema().row, stored, primaryKey);
        if (computed.filled(stored, primaryKey) != null) {
          break;
        }
        plain.byKey.put(ByteBuffer.wrap(row.key()), new Plain(row.value(), entries));
        bytes += BuildStep.bytesOf(entries, primaryKey);
      } catch (RuntimeException unfit) {
        break; // the step reports it, if the row is still so
      }
    }
    return plain;
  }

  /** Null unless the row is one of them, and neither it nor the schema has changed. */
  @SuppressWarnings("ReferenceEquality")
  @Nullable Set<Index.Entry> entriesOf(KeyValue row, Schema current) {
    Plain known = current == schema ? byKey.get(ByteBuffer.wrap(row.key())) : null;
    return known != null && Arrays.equals(known.value(), row.value()) ? known.entries() : null;
  }
}
