// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.CallCursor;
import io.kvorum.api.internal.Ranges;
import java.util.List;
import java.util.Spliterator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The state that a {@link KvListing} reads: that of a store, or of a transaction. */
sealed interface RangeReader {

  /** The first entries, in one call. */
  List<KeyValue> scan(KeyRange range, boolean reverse, int limit);

  /** All entries of one snapshot. */
  Spliterator<KeyValue> walk(KeyRange range, boolean reverse);

  /** The number of keys that pass the filter. */
  long count(KeyRange range, Predicate<byte[]> filter);

  List<KeyValue> getAll(List<byte[]> keys);

  /** A reader whose calls within the range all see the same state. */
  RangeReader pinned(KeyRange range);

  record OfStore(ReplicatedKv kv, ReadOptions options) implements RangeReader {
    @Override
    public List<KeyValue> getAll(List<byte[]> keys) {
      return kv.getAll(keys, options);
    }

    @Override
    public RangeReader pinned(KeyRange range) {
      return new OfStore(kv, ReadOptions.at(kv.readTimestamp(range, options)));
    }

    @Override
    public List<KeyValue> scan(KeyRange range, boolean reverse, int limit) {
      return reverse ? kv.reverseScan(range, limit, options) : kv.scan(range, limit, options);
    }

    @Override
    public Spliterator<KeyValue> walk(KeyRange range, boolean reverse) {
      return new EntryPages(kv, range, reverse, options);
    }

    @Override
    public long count(KeyRange range, Predicate<byte[]> filter) {
      long count = 0;
      try (MvccCursor cursor = CallCursor.of(kv.openCursor(range, options))) {
        while (cursor.next()) {
          count += filter.test(cursor.key()) ? 1 : 0;
        }
      }
      return count;
    }
  }

  record OfTransaction(Transaction transaction) implements RangeReader {

    private static final int BATCH = 256;

    @Override
    public List<KeyValue> getAll(List<byte[]> keys) {
      return transaction.getAll(keys);
    }

    @Override
    public RangeReader pinned(KeyRange range) {
      return this;
    }

    @Override
    public List<KeyValue> scan(KeyRange range, boolean reverse, int limit) {
      return reverse ? transaction.reverseScan(range, limit) : transaction.scan(range, limit);
    }

    @Override
    public Spliterator<KeyValue> walk(KeyRange range, boolean reverse) {
      // A later batch would show the writes that the body has made for an earlier one.
      return scan(range, reverse, Integer.MAX_VALUE).spliterator();
    }

    @Override
    public long count(KeyRange range, Predicate<byte[]> filter) {
      return Stream.iterate(
              scan(range, false, BATCH),
              batch -> !batch.isEmpty(),
              batch ->
                  batch.size() < BATCH
                      ? List.of()
                      : scan(Ranges.after(range, batch.get(BATCH - 1).key(), false), false, BATCH))
          .flatMap(List::stream)
          .map(KeyValue::key)
          .filter(filter)
          .count();
    }
  }
}
