// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.BatchRecords;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state records that a batch writes, over those that are stored. Used by the thread that holds
 * the write mutex.
 *
 * <p>Invariant: a record that a deleted range has hidden is removed from {@link #written}, so every
 * record there was written later and wins.
 */
final class PendingRecords {

  private final StateRecords earlier;

  /** By the record's own key; empty: deleted. */
  private final NavigableMap<byte[], Optional<byte[]>> written =
      new TreeMap<>(Arrays::compareUnsigned);

  /** Nothing that is stored in these counts any more. */
  private final List<KeyRange> deleted = new ArrayList<>();

  private long approximateBytes;

  PendingRecords(StateRecords earlier) {
    this.earlier = earlier;
  }

  long approximateBytes() {
    return approximateBytes;
  }

  byte @Nullable [] get(byte[] key) {
    Optional<byte[]> pending = written.get(key);
    if (pending == null) {
      return isDeleted(key) ? null : earlier.get(key);
    }
    return pending.map(byte[]::clone).orElse(null);
  }

  /** Whether the batch writes or deletes a record. Any thread, once the batch is complete. */
  boolean changes(byte[] key) {
    return written.containsKey(key) || isDeleted(key);
  }

  /** Whether the batch deletes a range. Any thread, once the batch is complete. */
  boolean deletesRanges() {
    return !deleted.isEmpty();
  }

  void put(byte[] key, byte[] value) {
    approximateBytes += key.length + value.length;
    written.put(key.clone(), Optional.of(value.clone()));
  }

  void delete(byte[] key) {
    approximateBytes += key.length;
    written.put(key.clone(), Optional.empty());
  }

  void delete(KeyRange range) {
    if (range.isEmpty()) {
      return;
    }
    Ranges.within(written, range).clear();
    approximateBytes += Ranges.bytesOf(range);
    deleted.add(range);
  }

  private boolean isDeleted(byte[] key) {
    for (KeyRange range : deleted) {
      if (range.contains(key)) {
        return true;
      }
    }
    return false;
  }

  /** Both walks are in the order of the keys, so one step of either is the next record. */
  List<KeyValue> scan(KeyRange range, int limit) {
    List<KeyValue> found = new ArrayList<>();
    if (range.isEmpty() || limit <= 0) {
      return found;
    }
    try (StateRecords.Walk stored = earlier.walk(range)) {
      KeyValue next = stored.next();
      for (Map.Entry<byte[], Optional<byte[]>> pending : Ranges.within(written, range).entrySet()) {
        while (next != null
            && found.size() < limit
            && Arrays.compareUnsigned(next.key(), pending.getKey()) < 0) {
          addUnlessDeleted(next, found);
          next = stored.next();
        }
        if (found.size() >= limit) {
          return found;
        }
        if (next != null && Arrays.equals(next.key(), pending.getKey())) {
          next = stored.next();
        }
        pending.getValue().ifPresent(value -> found.add(record(pending.getKey(), value)));
      }
      for (; next != null && found.size() < limit; next = stored.next()) {
        addUnlessDeleted(next, found);
      }
    }
    return found;
  }

  private void addUnlessDeleted(KeyValue stored, List<KeyValue> found) {
    if (!isDeleted(stored.key())) {
      found.add(stored);
    }
  }

  private static KeyValue record(byte[] key, byte[] value) {
    return new KeyValue(key.clone(), value.clone());
  }

  void writeTo(BatchRecords batch) {
    for (KeyRange range : deleted) {
      batch.deleteRange(StoreKeys.stateFrom(range.start()), StoreKeys.stateTo(range.end()));
    }
    for (Map.Entry<byte[], Optional<byte[]>> record : written.entrySet()) {
      byte[] key = StoreKeys.state(record.getKey());
      if (record.getValue().isPresent()) {
        batch.put(key, record.getValue().get());
      } else {
        batch.delete(key);
      }
    }
  }

  /** To be called right before the database gets the records that {@link #writeTo} has added. */
  void willWrite() {
    earlier.willWrite(deleted, written);
  }

  /** To be called once the database holds the records that {@link #writeTo} has added. */
  void wasWritten() {
    earlier.wasWritten(deleted, written);
  }
}
