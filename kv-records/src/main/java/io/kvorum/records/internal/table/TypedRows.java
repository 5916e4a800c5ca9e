// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.MvccStore;
import io.kvorum.records.internal.schema.RowCodec;
import java.util.Map;

/** The rows of a table, as one version of its record reads them. */
public record TypedRows<R>(RowStore store, PrimaryKey<?> keys, RowCodec<R> codec) {

  public R decode(byte[] primaryKey, byte[] stored) {
    return decode(primaryKey, parse(primaryKey, stored));
  }

  R decode(byte[] primaryKey, Map<String, Object> tree) {
    try {
      return codec.decode(tree);
    } catch (RuntimeException e) {
      throw new CodecException("value", store.rowKey(primaryKey), e);
    }
  }

  Map<String, Object> parse(byte[] primaryKey, byte[] stored) {
    try {
      return codec.parse(stored);
    } catch (RuntimeException e) {
      throw new CodecException("value", store.rowKey(primaryKey), e);
    }
  }

  byte[] keyOf(R row) {
    byte[] primaryKey = keys.ofRow(codec, row);
    if (store.rowPrefix.length + primaryKey.length > MvccStore.MAX_KEY_BYTES) {
      throw new InvalidArgumentException("the key " + keys.show(primaryKey) + " is too long");
    }
    return primaryKey;
  }

  /** A row for a message. */
  String show(byte[] primaryKey) {
    return "row " + keys.show(primaryKey) + " of table \"" + store.name + "\"";
  }
}
