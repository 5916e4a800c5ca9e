// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one table as {@link Json} trees. Writes maintain the indexes as the application's
 * writes do. Thread-safe.
 *
 * <p><b>Input</b> is checked against the schema, and refused with a {@link FieldException}. Any
 * value may be given as a string: a scalar as its text, and a record or collection as JSON. A field
 * that is left out keeps its stored value. In a new row it gets its default, or else null.
 *
 * <p>A <b>key</b> is an encoded primary key, from {@link #key} or {@link Row#key}.
 */
public interface Rows {

  /** A row that is stored, or could be. */
  interface Row {
    byte[] key();

    /** The primary key as {@link Rows#key} takes it. It is not escaped for a terminal. */
    String keyText();

    /**
     * All fields by their newest names, in the order of the description, with defaults filled in.
     *
     * @throws io.kvorum.api.CodecException if the stored row is damaged
     */
    Map<String, Object> fields();

    /** The values that no other row may have. A damaged row has none. */
    List<UniqueValue> uniqueValues();

    /** The entries that the ready indexes must have for this row. A damaged row needs none. */
    List<KeyValue> indexEntries();

    /** The length of the stored value. */
    int bytes();
  }

  /**
   * The values of a row in one unique index.
   *
   * @param bytes equal exactly if the index and the values are
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by its bytes
  record UniqueValue(String index, byte[] bytes) {}

  /** The table as it was when this object was created. */
  Description description();

  /** The store keys that hold the rows, without the indexes and the schema. */
  KeyRange range();

  /** Encodes a value of the key field. */
  byte[] key(@Nullable Object value);

  /** The key of the row with these fields. */
  byte[] keyOf(Map<String, ?> fields);

  /** For each key its row, or null, in one read. */
  List<@Nullable Row> getAll(List<byte[]> keys);

  /** The rows in the order of their primary keys. */
  KvListing<Row> list();

  /** A value of the key field as {@code from} and {@code to} of {@link #list} take it. */
  byte[] bound(Object value);

  /**
   * The rows in the order of an index. Its values go to {@code under}, {@code from} and {@code to}.
   */
  KvListing<Row> listBy(String index);

  /** The row in an entry of {@link #range}, as from a cursor, which also has its expiry. */
  Row row(KeyValue entry);

  /** Checks input, and returns the row that {@link #putAll} would write. Reads nothing. */
  Row draft(Map<String, ?> fields, @Nullable Row stored);

  /** For each value the stored row that has it, or null, in two reads. */
  List<@Nullable Row> holders(List<UniqueValue> values);

  /**
   * Adds or changes rows in the given order, and keeps their expiries. They may exchange unique
   * values. If it throws, the transaction must not commit.
   *
   * @return how many rows were new or different
   */
  int putAll(Transaction tx, List<? extends Map<String, ?>> rows);

  /** Makes a row expire some time after the commit. Returns false if there is none. */
  boolean expireAfter(Transaction tx, byte[] key, Duration timeToLive);

  /** Deletes a row, even a damaged one. Returns false if there is none. */
  boolean delete(Transaction tx, byte[] key);
}
