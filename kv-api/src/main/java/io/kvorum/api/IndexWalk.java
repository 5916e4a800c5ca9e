// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.RangeSnapshots;
import io.kvorum.api.internal.range.Ranges;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a map in the order of an index, fetched in batches from one state. A walk that is
 * no stream must end after one batch of hits.
 */
final class IndexWalk extends Spliterators.AbstractSpliterator<IndexWalk.Hit> {

  /** An entry of the map, and the key of the index entry that has led to it. */
  record Hit(byte[] position, KeyValue entry) {}

  private final ListingIndex index;
  private RangeReader reader;

  /** While set, the reader's state is confirmed only for the index entries and the first batch. */
  private RangeSnapshots.@Nullable Narrow narrow;

  private final boolean reverse;
  private final int batch;

  /** A stream holds about a MiB of values. The caller of a page holds all of them anyway. */
  private final boolean isStream;

  private final Queue<Hit> fetched = new ArrayDeque<>();
  private @Nullable KeyRange rest;
  private @Nullable BiPredicate<KeyValue, byte[]> counts; // known after the first read

  /** A body may move an entry ahead of the walk. The limit of a transaction bounds this set. */
  private final Set<ByteBuffer> seenInTransaction = new HashSet<>();

  IndexWalk(
      ListingIndex index,
      RangeReader reader,
      KeyRange range,
      boolean reverse,
      int batch,
      boolean isStream) {
    super(Long.MAX_VALUE, EntryPages.KIND);
    this.index = index;
    narrow = reader.narrowSnapshotOf(List.of(range, KeyRange.only(index.stateKey())));
    this.reader = narrow == null ? reader.pinned(index.scope()) : reader.at(narrow.timestamp());
    if (narrow != null && narrow.covers(List.of(index.scope()))) {
      narrow = null;
    }
    this.reverse = reverse;
    this.batch = batch;
    this.isStream = isStream;
    rest = range;
  }

  @Override
  public boolean tryAdvance(Consumer<? super Hit> action) {
    while (fetched.isEmpty() && rest != null) {
      fetch(rest);
    }
    if (fetched.isEmpty()) {
      return false;
    }
    action.accept(fetched.remove());
    return true;
  }

  private void fetch(KeyRange range) {
    List<KeyValue> found = reader.scan(range, reverse, batch);
    if (narrow != null && !narrow.covers(targetsOf(found))) {
      beginAgain(narrow, range);
      return;
    }
    List<byte[]> keys = new ArrayList<>();
    if (counts == null) {
      keys.add(index.stateKey());
    }
    found.forEach(entry -> keys.add(targetOf(entry)));
    Iterator<byte @Nullable []> values =
        (isStream ? reader.leadingValues(keys) : reader.values(keys)).iterator();
    if (counts == null) {
      counts = index.confirmation(values.next());
    }
    int resolved = 0;
    while (values.hasNext()) {
      KeyValue entry = found.get(resolved++);
      byte[] value = values.next();
      byte[] target = targetOf(entry);
      if (value != null
          && counts.test(entry, value)
          && (reader instanceof RangeReader.OfStore
              || seenInTransaction.add(ByteBuffer.wrap(target)))) {
        fetched.add(new Hit(entry.key(), new KeyValue(target, value)));
      }
    }
    if (resolved == found.size() && resolved < batch) {
      rest = null;
    } else if (resolved > 0) {
      rest = Ranges.after(range, found.get(resolved - 1).key(), reverse);
    }
    if (narrow != null && rest != null && (isStream || fetched.size() < batch)) {
      beginAgain(narrow, range);
    }
    narrow = null;
  }

  private void beginAgain(RangeSnapshots.Narrow tooNarrow, KeyRange range) {
    reader = reader.at(tooNarrow.widened());
    narrow = null;
    counts = null;
    fetched.clear();
    rest = range;
  }

  private List<KeyRange> targetsOf(List<KeyValue> entries) {
    return entries.stream().map(entry -> KeyRange.only(targetOf(entry))).toList();
  }

  private byte[] targetOf(KeyValue entry) {
    return MapFormat.concat(index.targetPrefix(), entry.value());
  }

  /* A parallel stream would go on reading in other threads, which no transaction checks. */
  @Override
  public @Nullable Spliterator<Hit> trySplit() {
    return null;
  }
}
