// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import java.util.Spliterator;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The source of each stream that reads the store. It never splits, so a parallel stream reads in
 * its caller's thread too. A pool's thread would read outside the caller's transaction, and could
 * still be reading when the caller has closed the cursor.
 */
public final class UnsplitItems<T> implements Spliterator<T> {

  private final Supplier<@Nullable T> next;
  private final int characteristics;

  /**
   * @param next returns null after the last item
   */
  public UnsplitItems(Supplier<@Nullable T> next, int characteristics) {
    this.next = next;
    this.characteristics = characteristics;
  }

  @Override
  public boolean tryAdvance(Consumer<? super T> action) {
    T item = next.get();
    if (item != null) {
      action.accept(item);
    }
    return item != null;
  }

  @Override
  public @Nullable Spliterator<T> trySplit() {
    return null;
  }

  @Override
  public long estimateSize() {
    return Long.MAX_VALUE;
  }

  @Override
  public int characteristics() {
    return characteristics;
  }
}
