// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Walks a snapshot and a transaction's own writes side by side; an own write wins. */
final class MergedScan {

  /** About how much a page may fetch beyond the entries that the scan still wants. */
  private static final int SPARE_BYTES = 1 << 20;

  private final SnapshotCache snapshot;
  private final long readTs;
  private final boolean reverse;
  private boolean hasPassedDeletes;

  MergedScan(SnapshotCache snapshot, long readTs, boolean reverse) {
    this.reverse = reverse;
    this.snapshot = snapshot;
    this.readTs = readTs;
  }

  /**
   * @param writes the writes in the range, in the order of the scan
   * @param progress is told each key that the scan passes, also one that an own write hides
   */
  List<KeyValue> scan(KeyRange range, int limit, LastWrites writes, ScanProgress progress) {
    List<KeyValue> found = new ArrayList<>();
    Mutation write = writes.next();
    Stored entries = new Stored(range);
    while (found.size() < limit) {
      KeyValue stored = entries.peek(limit - found.size());
      if (stored == null && write == null) {
        progress.complete();
        break;
      }
      int order = write == null ? -1 : stored == null ? 1 : compare(stored.key(), write.key());
      if (order < 0) {
        KeyValue entry = entries.take();
        progress.pass(entry.key());
        found.add(entry);
      } else if (write != null) {
        progress.pass(write.key());
        byte[] value = visible(write, readTs);
        if (value != null) {
          found.add(new KeyValue(write.key().clone(), value.clone()));
        }
        hasPassedDeletes |= value == null;
        if (order == 0) {
          entries.hide();
        }
        write = writes.next();
      }
    }
    return found;
  }

  boolean hasPassedDeletes() {
    return hasPassedDeletes;
  }

  private int compare(byte[] a, byte[] b) {
    return reverse ? Arrays.compareUnsigned(b, a) : Arrays.compareUnsigned(a, b);
  }

  /** The value that a write leaves for a read at this timestamp; null when none. Not copied. */
  static byte @Nullable [] visible(Mutation write, long readTs) {
    if (!(write instanceof Mutation.Put put)) {
      return null;
    }
    long expireAt = put.expireAt(readTs);
    return expireAt == 0 || expireAt > readTs ? put.value() : null;
  }

  /**
   * The stored entries, in pages. A page has as many as the scan still wants. Own writes may hide
   * them, so it has one more for each that was hidden so far, as far as these are small.
   */
  private final class Stored {
    private final Deque<KeyValue> page = new ArrayDeque<>();
    private @Nullable KeyRange rest;
    private long hidden;
    private long longestHidden = 1;

    Stored(KeyRange range) {
      this.rest = range;
    }

    @Nullable KeyValue peek(int wanted) {
      KeyRange range = rest;
      if (page.isEmpty() && range != null) {
        long spare = Math.min(hidden, SPARE_BYTES / longestHidden);
        int size = (int) Math.min(wanted + spare, Integer.MAX_VALUE);
        page.addAll(snapshot.scan(range, reverse, size));
        rest = page.size() < size ? null : Ranges.after(range, page.getLast().key(), reverse);
      }
      return page.peek();
    }

    void hide() {
      KeyValue entry = page.remove();
      hidden++;
      longestHidden =
          Math.max(longestHidden, entry.key().length + (entry.isLarge() ? 0 : entry.valueLength()));
    }

    KeyValue take() {
      return page.remove();
    }
  }
}
