// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** Walks a snapshot and a transaction's own writes side by side; an own write wins. */
final class MergedScan {

  private final StoreReader store;
  private final long readTs;

  MergedScan(StoreReader store, long readTs) {
    this.store = store;
    this.readTs = readTs;
  }

  /**
   * @param own the writes in the range
   */
  List<KeyValue> scan(KeyRange range, int limit, NavigableMap<byte[], Mutation> own) {
    List<KeyValue> found = new ArrayList<>();
    Iterator<Mutation> writes = own.values().iterator();
    Mutation write = next(writes);
    Stored entries = new Stored(range, limit);
    while (found.size() < limit) {
      KeyValue stored = entries.peek();
      if (stored == null && write == null) {
        break;
      }
      int order =
          write == null
              ? -1
              : stored == null ? 1 : Arrays.compareUnsigned(stored.key(), write.key());
      if (order < 0) {
        found.add(entries.take());
      } else if (write != null) {
        byte[] value = visible(write, readTs);
        if (value != null) {
          found.add(new KeyValue(write.key().clone(), value.clone()));
        }
        if (order == 0) {
          KeyValue unused = entries.take();
        }
        write = next(writes);
      }
    }
    return found;
  }

  /** The value that a write leaves for a read at this timestamp; null when none. Not copied. */
  static byte @Nullable [] visible(Mutation write, long readTs) {
    if (!(write instanceof Mutation.Put put)) {
      return null;
    }
    long expireAt = put.expireAt(readTs);
    return expireAt == 0 || expireAt > readTs ? put.value() : null;
  }

  private static @Nullable Mutation next(Iterator<Mutation> writes) {
    return writes.hasNext() ? writes.next() : null;
  }

  /**
   * The stored entries, in pages. The first page has as many as the scan wants. Own deletes may
   * hide them, so each further page is twice as long.
   */
  private final class Stored {
    private final Deque<KeyValue> page = new ArrayDeque<>();
    private @Nullable KeyRange rest;
    private int pageSize;

    Stored(KeyRange range, int limit) {
      this.rest = range;
      this.pageSize = limit;
    }

    @Nullable KeyValue peek() {
      KeyRange range = rest;
      if (page.isEmpty() && range != null) {
        page.addAll(store.scanAt(range, pageSize, readTs));
        rest =
            page.size() < pageSize
                ? null
                : new KeyRange(
                    Arrays.copyOf(page.getLast().key(), page.getLast().key().length + 1),
                    range.end());
        pageSize = (int) Math.min(2L * pageSize, Integer.MAX_VALUE);
      }
      return page.peek();
    }

    KeyValue take() {
      return page.remove();
    }
  }
}
