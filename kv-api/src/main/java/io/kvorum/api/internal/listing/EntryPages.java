// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.Aside;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.MissedWriteException;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.range.FetchingCursor;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import org.jspecify.annotations.Nullable;

/**
 * All entries of a range, read in pages from the state of the first page. Between two pages nothing
 * is open, so nothing needs to be closed. A page takes all entries that its cursor has fetched. A
 * long stream outside a transaction reads one page ahead, in another thread.
 */
public final class EntryPages {

  static final int KIND =
      Spliterator.ORDERED | Spliterator.DISTINCT | Spliterator.NONNULL | Spliterator.IMMUTABLE;

  /** Many streams end after a few entries. */
  private static final int FIRST_ENTRIES = 100;

  private static final int PAGE_ENTRIES = 1_000;
  private static final long PAGE_BYTES = 1 << 20;

  /** A stream that has taken so many pages will probably take the next one too. */
  private static final int PAGES_ALONE = 3;

  /**
   * @param rest the keys behind it; null if none are left
   */
  private record Page(List<KeyValue> entries, @Nullable KeyRange rest) {}

  private final ReplicatedKv kv;
  private final boolean reverse;
  private final long timestamp;
  private @Nullable KeyRange rest;
  private int pages;
  private Iterator<KeyValue> page = List.<KeyValue>of().iterator();
  private @Nullable Aside<Page> ahead;

  public EntryPages(ReplicatedKv kv, KeyRange range, boolean reverse, ReadOptions options) {
    this.kv = kv;
    this.reverse = reverse;
    this.rest = range;
    this.timestamp = StoreInternals.of(kv).listingReads().snapshotOf(range, options);
  }

  /** The entries of all pages, one by one. */
  Spliterator<KeyValue> entries() {
    return new UnsplitItems<>(this::nextEntry, KIND);
  }

  private @Nullable KeyValue nextEntry() {
    if (!page.hasNext() && rest != null) {
      Page known = takeAhead();
      Page next = known != null ? known : read(rest, pages == 0 ? FIRST_ENTRIES : PAGE_ENTRIES);
      page = next.entries().iterator();
      KeyRange later = next.rest();
      rest = later;
      if (++pages >= PAGES_ALONE && later != null && Aside.isPossibleOn(kv) && !isInBody()) {
        ahead = Aside.begin(kv, () -> read(later, PAGE_ENTRIES));
      }
    }
    return page.hasNext() ? page.next() : null;
  }

  private boolean isInBody() {
    return StoreInternals.of(kv).listingReads().isInBody();
  }

  /* Null if the page is still to be read. A failure from before this call may be over. */
  private @Nullable Page takeAhead() {
    Aside<Page> begun = ahead;
    ahead = null;
    if (begun == null || isInBody()) {
      return null;
    }
    boolean hadEnded = begun.hasEnded();
    try {
      return begun.end();
    } catch (KvException e) {
      if (hadEnded) {
        return null;
      }
      throw e;
    }
  }

  /** The memory that the key and the value of an entry take. */
  public static long bytesOf(KeyValue entry) {
    return entry.key().length + (entry.isLarge() ? 0 : entry.valueLength());
  }

  /** The keys behind the last page; null if none are left. */
  public @Nullable KeyRange rest() {
    return rest;
  }

  /** Reads the first page of a range. */
  public List<KeyValue> next(KeyRange range) {
    Page first = read(range, FIRST_ENTRIES);
    rest = first.rest();
    return first.entries();
  }

  private Page read(KeyRange range, int wanted) {
    List<KeyValue> entries = new ArrayList<>();
    long bytes = 0;
    KeyRange after = null;
    try (MvccCursor cursor =
        CallCursor.of(kv.openCursor(range, reverse, ReadOptions.at(timestamp)))) {
      while (cursor.next()) {
        KeyValue entry = cursor.entry();
        entries.add(entry);
        bytes += bytesOf(entry);
        if ((entries.size() >= wanted || bytes >= PAGE_BYTES)
            && !FetchingCursor.hasFetchedMore(cursor)) {
          after = Ranges.after(range, entry.key(), reverse);
          break;
        }
      }
    } catch (MissedWriteException ahead) { // the next page meets it again, if the caller gets there
      if (entries.isEmpty()) {
        throw ahead;
      }
      after = Ranges.after(range, entries.get(entries.size() - 1).key(), reverse);
    }
    return new Page(entries, after);
  }
}
