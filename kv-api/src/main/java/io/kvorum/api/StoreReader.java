// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.KeySource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * For Kvorum's own modules: the reads that a client makes on a store, on this node or another.
 * {@link MvccStore} and {@link CheckpointableStore} specify the methods.
 *
 * @hidden
 */
public interface StoreReader {

  byte @Nullable [] getAt(byte[] key, long ts);

  /**
   * The same store for a thread that must not wait for a disk, a lock or the network. See {@link
   * CachedReader}.
   *
   * @hidden
   */
  default StoreReader cached() {
    return new CachedReader();
  }

  /**
   * Returns the way to have keys read from the disk before they are looked up.
   *
   * @hidden
   */
  default Prefetching prefetching() {
    return Prefetching.NONE;
  }

  /** Returns the entries of those keys that have a value, in the order of the keys given. */
  default List<KeyValue> getAllAt(List<byte[]> keys, long ts) {
    List<KeyValue> found = new ArrayList<>(keys.size());
    for (byte[] key : keys) {
      try {
        byte[] value = getAt(key, ts);
        if (value != null) {
          found.add(new KeyValue(key.clone(), value));
        }
      } catch (LargeValueException e) {
        found.add(KeyValue.large(key.clone(), e.length()));
      }
    }
    return found;
  }

  /**
   * As {@link #getAllAt}, with the timestamps of each entry.
   *
   * @hidden
   */
  default List<StoredEntry> entriesAt(List<byte[]> keys, long ts) {
    return keys.stream()
        .flatMap(key -> entriesAt(KeyRange.only(key), false, 1, ts).stream())
        .toList();
  }

  /**
   * As {@link #scanAt} or {@link #reverseScanAt}, with the timestamps of each entry.
   *
   * @hidden
   */
  default List<StoredEntry> entriesAt(KeyRange range, boolean reverse, int limit, long ts) {
    List<StoredEntry> found = new ArrayList<>();
    try (MvccCursor cursor = openCursor(range, ts, reverse)) {
      while (found.size() < limit && cursor.next()) {
        found.add(StoredEntry.at(cursor));
      }
    }
    return found;
  }

  /**
   * Answers one step of a query.
   *
   * @param hasTime see {@link KeyQuery#run}
   * @hidden
   */
  default KeyQuery.Answer queryAt(KeyQuery query, long ts, BooleanSupplier hasTime) {
    return query.run(new KeySource.OfCursors(this, ts), hasTime);
  }

  /**
   * Returns whether each call is a round trip to another node.
   *
   * @hidden
   */
  default boolean isRemote() {
    return false;
  }

  /**
   * Throws {@link UnavailableException} if this reader has a deadline, and it has passed.
   *
   * @hidden
   */
  default void checkDeadline() {}

  @Nullable LargeReference largeAt(byte[] key, long ts);

  List<KeyValue> scanAt(KeyRange range, int limit, long ts);

  List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts);

  MvccCursor openCursor(KeyRange range, long ts, boolean reverse);

  byte @Nullable [] getRecord(byte[] key);

  List<KeyValue> scanRecords(KeyRange range, int limit);

  RecordCursor openRecords(KeyRange range);

  /**
   * As {@link #scanRecords}, for a range to which each write appends; the store may keep its end in
   * memory. The page shows all writes up to an earlier {@link #lastCommitTs}, but may lack a write
   * that is under way.
   *
   * @param maxBytes the most that the values of the page may have together
   * @hidden
   */
  default RecordPage recentRecords(KeyRange range, int limit, long maxBytes) {
    RecordPage.Builder page = new RecordPage.Builder(limit, maxBytes);
    // No cursor: an install of a checkpoint would close it.
    for (KeyValue record : scanRecords(range, Math.max(limit, limit + 1))) {
      if (!page.add(record)) {
        return page.build(false);
      }
    }
    return page.build(true);
  }

  /**
   * Returns whether all later reads of records show the commits up to this timestamp.
   *
   * @hidden
   */
  default boolean hasReached(long ts) {
    return lastCommitTs() >= ts;
  }

  /**
   * Returns the keys of all values that expire above one timestamp and up to another. It may name
   * further keys, such as those of replaced values. Null if the keys take more than about {@code
   * maxBytes}, or this reader cannot tell.
   *
   * @param afterTs the result is complete only if {@link #minRetainedTs} has not passed it
   *     meanwhile
   * @hidden
   */
  default @Nullable List<byte[]> expiringKeys(long afterTs, long upToTs, int maxBytes) {
    return null;
  }

  long lastCommitTs();

  long minRetainedTs();
}
