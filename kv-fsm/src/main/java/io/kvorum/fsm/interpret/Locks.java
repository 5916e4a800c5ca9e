// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The locks that prepared transactions hold: on each key that they write, for themselves alone; on
 * each key and range that they have read, together with other readers.
 */
final class Locks {

  private static final int KEPT_BOUND_BYTES = 128;

  /** Even with the longest bounds, a page of range locks has 4 MiB. */
  private static final int PAGE_LOCKS = 32;

  private final RaftBatch batch;

  /**
   * All range locks, by the keys of their records: in the order of the store, so that the lock that
   * is met first does not depend on when they were looked up. Null until they are asked for.
   */
  private @Nullable NavigableMap<byte[], Cover> ranges;

  Locks(RaftBatch batch) {
    this.batch = batch;
  }

  /** A lock that stands in the way of something. */
  record Met(byte[] key, TransactionId holder) {}

  /** At least the keys of a range lock. Long bounds stay in the store. */
  private record Cover(KeyRange keys, boolean isExact) {
    static Cover of(KeyRange locked) {
      KeyRange keys = Ranges.shortened(locked, KEPT_BOUND_BYTES);
      return new Cover(keys, keys.equals(locked));
    }
  }

  // ---- taking and giving back ----------------------------------------------------------------

  void lock(Request.Prepare prepare) {
    TransactionRequest transaction = prepare.transaction();
    byte[] holder = RecordKeys.encode(prepare.id());
    for (Mutation mutation : transaction.mutations()) {
      batch.putRecord(RecordKeys.lock(RecordKeys.WRITE_LOCK, mutation.key()), holder);
    }
    for (byte[] key : transaction.readKeys()) {
      byte[] lock = RecordKeys.lock(RecordKeys.READ_LOCK, key);
      byte[] others = batch.getRecord(lock);
      if (others == null || !holds(others, prepare.id())) {
        batch.putRecord(lock, others == null ? holder : joined(others, holder));
      }
    }
    List<KeyRange> read = transaction.readRanges();
    for (int i = 0; i < read.size(); i++) {
      byte[] lock = RecordKeys.rangeLock(prepare.id(), i);
      batch.putRecord(lock, RecordKeys.encode(read.get(i)));
      rangeLocks().put(lock, Cover.of(read.get(i)));
    }
  }

  void unlock(Request.Prepare prepare) {
    TransactionRequest transaction = prepare.transaction();
    for (Mutation mutation : transaction.mutations()) {
      batch.deleteRecord(RecordKeys.lock(RecordKeys.WRITE_LOCK, mutation.key()));
    }
    for (byte[] key : transaction.readKeys()) {
      byte[] lock = RecordKeys.lock(RecordKeys.READ_LOCK, key);
      byte[] all = batch.getRecord(lock);
      byte[] others = all == null ? new byte[0] : without(all, prepare.id());
      if (others.length == 0) {
        batch.deleteRecord(lock);
      } else {
        batch.putRecord(lock, others);
      }
    }
    for (int i = 0; i < transaction.readRanges().size(); i++) {
      byte[] lock = RecordKeys.rangeLock(prepare.id(), i);
      batch.deleteRecord(lock);
      rangeLocks().remove(lock);
    }
  }

  // ---- meeting -------------------------------------------------------------------------------

  /** The lock that a write of the key meets. */
  @Nullable Met onWrite(byte[] key) {
    Met met = onRead(key);
    if (met != null) {
      return met;
    }
    byte[] readers = batch.getRecord(RecordKeys.lock(RecordKeys.READ_LOCK, key));
    if (readers != null) {
      return new Met(key, RecordKeys.holder(readers, 0));
    }
    for (Map.Entry<byte[], Cover> lock : rangeLocks().entrySet()) {
      if (lock.getValue().keys().contains(key) && lockedBy(lock).contains(key)) {
        return new Met(key, RecordKeys.holderOfRangeLock(lock.getKey()));
      }
    }
    return null;
  }

  /** The lock that a read of the key meets. */
  @Nullable Met onRead(byte[] key) {
    byte[] writer = batch.getRecord(RecordKeys.lock(RecordKeys.WRITE_LOCK, key));
    return writer == null ? null : new Met(key, RecordKeys.holder(writer, 0));
  }

  /** The lock that a read of the range meets. */
  @Nullable Met onReadRange(KeyRange range) {
    return range.isEmpty() ? null : first(RecordKeys.WRITE_LOCK, range);
  }

  /** The lock that a write of any key of the range meets, whether the key exists or not. */
  @Nullable Met onWriteRange(KeyRange range) {
    if (range.isEmpty()) {
      return null;
    }
    Met met = first(RecordKeys.WRITE_LOCK, range);
    met = met != null ? met : first(RecordKeys.READ_LOCK, range);
    if (met != null) {
      return met;
    }
    for (Map.Entry<byte[], Cover> lock : rangeLocks().entrySet()) {
      KeyRange both = range.intersection(lock.getValue().keys());
      both = both.isEmpty() ? both : range.intersection(lockedBy(lock));
      if (Ranges.mayHoldKeys(both)) {
        byte[] start = both.start();
        return new Met(
            start == null ? new byte[0] : start, RecordKeys.holderOfRangeLock(lock.getKey()));
      }
    }
    return null;
  }

  private @Nullable Met first(byte space, KeyRange range) {
    List<KeyValue> found = batch.scanRecords(RecordKeys.locks(space, range), 1);
    if (found.isEmpty()) {
      return null;
    }
    KeyValue lock = found.get(0);
    return new Met(RecordKeys.userKeyOfLock(lock.key()), RecordKeys.holder(lock.value(), 0));
  }

  private KeyRange lockedBy(Map.Entry<byte[], Cover> lock) {
    return lock.getValue().isExact()
        ? lock.getValue().keys()
        : RecordKeys.range(Objects.requireNonNull(batch.getRecord(lock.getKey())));
  }

  private NavigableMap<byte[], Cover> rangeLocks() {
    NavigableMap<byte[], Cover> known = ranges;
    if (known == null) {
      NavigableMap<byte[], Cover> all = new TreeMap<>(Arrays::compareUnsigned);
      forEach(
          batch::scanRecords,
          RecordKeys.all(RecordKeys.RANGE_LOCK),
          lock -> all.put(lock.key(), Cover.of(RecordKeys.range(lock.value()))));
      ranges = all;
      return all;
    }
    return known;
  }

  /**
   * Visits each record of a lock that stands throughout the call. It scans in pages, because a
   * store answers scans of locks from memory, but not cursors.
   */
  static void forEach(
      BiFunction<KeyRange, Integer, List<KeyValue>> scan,
      KeyRange records,
      Consumer<KeyValue> visitor) {
    KeyRange rest = records;
    while (true) {
      List<KeyValue> page = scan.apply(rest, PAGE_LOCKS);
      page.forEach(visitor);
      if (page.size() < PAGE_LOCKS) {
        return;
      }
      rest = KeyRange.of(KeyRange.only(page.get(PAGE_LOCKS - 1).key()).end(), rest.end());
    }
  }

  // ---- the value of a read lock --------------------------------------------------------------

  private static boolean holds(byte[] holders, TransactionId id) {
    for (int i = 0; i < RecordKeys.holders(holders); i++) {
      if (RecordKeys.holder(holders, i).equals(id)) {
        return true;
      }
    }
    return false;
  }

  private static byte[] joined(byte[] others, byte[] holder) {
    return ByteBuffer.allocate(others.length + holder.length).put(others).put(holder).array();
  }

  private static byte[] without(byte[] holders, TransactionId id) {
    byte[] others = new byte[0];
    for (int i = 0; i < RecordKeys.holders(holders); i++) {
      TransactionId holder = RecordKeys.holder(holders, i);
      others = holder.equals(id) ? others : joined(others, RecordKeys.encode(holder));
    }
    return others;
  }
}
