// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.Ranges;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The entries of a map in the order of an index, fetched in batches from one state. */
final class IndexWalk extends Spliterators.AbstractSpliterator<IndexWalk.Hit> {

  /** An entry of the map, and the key of the index entry that has led to it. */
  record Hit(byte[] position, KeyValue entry) {}

  private final ListingIndex index;
  private final RangeReader reader;
  private final boolean reverse;
  private final int batch;
  private final Queue<Hit> fetched = new ArrayDeque<>();
  private @Nullable KeyRange rest;

  /** A body may move an entry ahead of the walk. The limit of a transaction bounds this set. */
  private final Set<ByteBuffer> seenInTransaction = new HashSet<>();

  IndexWalk(ListingIndex index, RangeReader reader, KeyRange range, boolean reverse, int batch) {
    super(Long.MAX_VALUE, EntryPages.KIND);
    this.index = index;
    this.reader = reader.pinned(index.scope());
    this.reverse = reverse;
    this.batch = batch;
    rest = range;
  }

  @Override
  public boolean tryAdvance(Consumer<? super Hit> action) {
    while (fetched.isEmpty() && rest != null) {
      List<KeyValue> found = reader.scan(rest, reverse, batch);
      List<@Nullable KeyValue> resolved = index.resolve(found, reader::getAll);
      for (int i = 0; i < found.size(); i++) {
        KeyValue entry = resolved.get(i);
        if (entry != null
            && (reader instanceof RangeReader.OfStore
                || seenInTransaction.add(ByteBuffer.wrap(entry.key())))) {
          fetched.add(new Hit(found.get(i).key(), entry));
        }
      }
      rest = found.size() < batch ? null : Ranges.after(rest, found.get(batch - 1).key(), reverse);
    }
    if (fetched.isEmpty()) {
      return false;
    }
    action.accept(fetched.remove());
    return true;
  }

  /* A parallel stream would go on reading in other threads, which no transaction checks. */
  @Override
  public @Nullable Spliterator<Hit> trySplit() {
    return null;
  }
}
