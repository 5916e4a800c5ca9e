// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.range.Ranges;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Sorted state records on the heap, with the bytes that they take. Not thread-safe. */
final class SizedRecords {

  private static final int RECORD_OVERHEAD = 128;

  private final NavigableMap<byte[], KeyValue> records = new TreeMap<>(Arrays::compareUnsigned);
  private long bytes;

  long bytes() {
    return bytes;
  }

  int count() {
    return records.size();
  }

  Optional<KeyValue> get(byte[] key) {
    return Optional.ofNullable(records.get(key));
  }

  /** A view of a range that is not empty. */
  Collection<KeyValue> within(KeyRange range) {
    return Ranges.within(records, range).values();
  }

  /**
   * Deletes these ranges, and then writes these records.
   *
   * @param written an empty Optional is a delete; the arrays are not copied
   */
  void apply(List<KeyRange> deleted, Map<byte[], Optional<byte[]>> written) {
    for (KeyRange gone : deleted) {
      List.copyOf(Ranges.within(records, gone).keySet()).forEach(this::remove);
    }
    written.forEach((key, value) ->
        value.ifPresentOrElse(present -> put(new KeyValue(key, present)), () -> remove(key)));
  }

  void put(KeyValue record) {
    bytes += size(record) - size(records.put(record.key(), record));
  }

  /** Removes the lowest record, and returns its key. */
  byte[] removeFirst() {
    byte[] lowest = records.firstKey();
    remove(lowest);
    return lowest;
  }

  void clear() {
    records.clear();
    bytes = 0;
  }

  private void remove(byte[] key) {
    bytes -= size(records.remove(key));
  }

  private static long size(@Nullable KeyValue record) {
    return record == null
        ? 0
        : (long) record.key().length + record.value().length + RECORD_OVERHEAD;
  }
}
