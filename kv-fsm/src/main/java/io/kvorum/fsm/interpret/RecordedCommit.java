// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.RecordPage;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Which keys a commit has changed, as a store remembers it until the watermark reaches the commit.
 * The values stand in the store, at {@link #commitTs}.
 *
 * @param changes in the order of the writes; of several with one key the last change counts
 */
public record RecordedCommit(long commitTs, List<Change> changes) {

  /** Twice a full record: only a single large commit makes a record longer than a page. */
  private static final int PAGE_BYTES = 128 * 1024;

  private static final int PAGE_RECORDS = 64;

  /** A proof that needs more pages is given up. */
  private static final int MAX_PAGES = 16;

  public RecordedCommit {
    changes = List.copyOf(changes);
  }

  /** One change. The arrays belong to the caller. */
  public sealed interface Change {

    /**
     * A value was written.
     *
     * @param expireAt 0: never
     */
    record Put(byte[] key, long expireAt) implements Change {}

    /** A tombstone was written, or a value that had expired already. */
    record Deleted(byte[] key) implements Change {}

    /** All live keys with the prefix, and without the excluded prefix, were deleted. */
    record PrefixDeleted(byte[] prefix, byte @Nullable [] excluded) implements Change {}
  }

  /**
   * Some commits.
   *
   * @param readTo the page covers all commits up to this timestamp
   * @param isLast whether no more commits follow
   */
  public record Page(List<RecordedCommit> commits, long readTo, boolean isLast) {
    public Page {
      commits = List.copyOf(commits);
    }
  }

  /**
   * A timestamp at which the oldest commits that are remembered could be forgotten; empty: none.
   */
  public static OptionalLong oldest(StoreReader store) {
    // Below the watermark a scan would only step over deleted records.
    List<KeyValue> first = store.scanRecords(recordsAbove(store.minRetainedTs()), 1);
    return first.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(RecordKeys.commitsTs(first.get(0).key()));
  }

  /**
   * The next commits above a timestamp, in order, all from one point in time. Any thread. Commits
   * at or below the watermark may be missing: a caller that needs to know reads the watermark
   * afterwards.
   *
   * @param maxRecords the most records to read, 1 or more; one record holds the commits of a log
   *     entry, or some 64 KiB of them. A page has at most 128 KiB, or else a single record
   * @throws io.kvorum.api.StoreCorruptException if a record cannot be read
   */
  public static Page above(StoreReader store, long timestamp, int maxRecords) {
    RecordPage page = records(store, recordsAbove(timestamp), maxRecords);
    List<RecordedCommit> commits = new ArrayList<>();
    long readTo = timestamp;
    for (KeyValue record : page.records()) {
      commits.addAll(CommitRecord.decode(record, timestamp, any -> true));
      readTo = RecordKeys.commitsTs(record.key());
    }
    return new Page(commits, readTo, page.isLast());
  }

  static RecordPage records(StoreReader store, KeyRange keys, int maxRecords) {
    RecordPage page = store.recentRecords(keys, maxRecords, PAGE_BYTES);
    return page.records().isEmpty() && !page.isLast()
        ? new RecordPage(store.scanRecords(keys, 1), false)
        : page;
  }

  /**
   * Whether the store proves that no change above {@code from} and up to {@code to} matches. False
   * also if it has not reached these commits or has forgotten some, and if they are too many or one
   * is too large. Holds one page at a time. Any thread.
   */
  public static boolean provesNoChange(
      StoreReader store, long from, long to, Predicate<Change> matches) {
    return store.hasReached(to)
        && noneMatch(store, from, to, matches)
        && store.minRetainedTs() <= from; // afterwards: no record was trimmed
  }

  private static boolean noneMatch(
      StoreReader store, long from, long to, Predicate<Change> matches) {
    long position = from;
    for (int pages = 0; position < to && pages < MAX_PAGES; pages++) {
      RecordPage page = store.recentRecords(recordsAbove(position), PAGE_RECORDS, PAGE_BYTES);
      for (KeyValue record : page.records()) {
        if (!CommitRecord.allMatch(
            record, from, (change, ts) -> ts > to || !matches.test(change))) {
          return false;
        }
        position = RecordKeys.commitsTs(record.key());
        if (position >= to) {
          return true;
        }
      }
      if (page.isLast() || page.records().isEmpty()) {
        return page.isLast();
      }
    }
    return position >= to;
  }

  private static KeyRange recordsAbove(long timestamp) {
    return KeyRange.of(RecordKeys.commitsAfter(timestamp), RecordKeys.commitsEnd());
  }
}
