// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.RecordReader;
import io.kvorum.store.rocks.db.SkipLimitException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A range check fails if a key was written, if a value has expired, or if the
 * range holds too many keys. Recent writes answer only the first question. So ranges that are checked
 * often get summaries, like the zone maps of a column store, which answer the other two.
 *
 * The answer is "unchanged" or "unknown", and the store decides every unknown case. So replicas reach
 * the same verdict whatever each of them remembers.
 */
/**
 * Lets range checks pass without an iterator. Used by the thread that holds the write mutex.
 *
 * <p>Invariant: {@link #recent} has each key of a summary whose newest version is above both {@link
 * #recentSince} and the summary's timestamp.
 */
final class RangeSummaries {

  /** One summary is built after this many misses, which bounds the cost where none is reused. */
  static final int MISSES_PER_SUMMARY = 64;

  static final int MAX_SUMMARIES = 512;
  static final int SUMMARY_KEYS = 512;
  static final int MAX_RECENT = 256;
  private static final int SUMMARY_BYTES = 128 * 1024;
  private static final int MAX_KEY_BYTES = 256;

  /** A summary ends before a longer run of collected keys, because all writers wait for it. */
  private static final int MAX_SKIPPED = 256;

  private final int maxSummaries;
  private final int missesPerSummary;

  /** By their first key. They do not overlap. */
  private final NavigableMap<byte[], Summary> summaries = new TreeMap<>(Arrays::compareUnsigned);

  /** The newest first. */
  private final Deque<Write> recent = new ArrayDeque<>();

  private long recentSince;
  private long checks;
  private int misses;

  RangeSummaries(int maxSummaries, int missesPerSummary) {
    this.maxSummaries = maxSummaries;
    this.missesPerSummary = missesPerSummary;
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Write(byte[] key, long ts) {}

  /** Bounds for the values of a range that are live at or above a timestamp. */
  private static final class Summary {
    final byte[] start;
    final long ts;
    byte @Nullable [] end;
    long maxValues;
    long firstExpiry = Long.MAX_VALUE;
    long lastUse;

    Summary(byte[] start, byte @Nullable [] end, long ts) {
      this.start = start;
      this.end = end;
      this.ts = ts;
    }

    void add(byte[] version) {
      if (VersionBytes.isLiveAt(version, ts)) {
        maxValues++;
        long expireAt = VersionBytes.expireAt(version);
        firstExpiry = expireAt == 0 ? firstExpiry : Math.min(firstExpiry, expireAt);
      }
    }
  }

  /** Whether the stored keys of a non-empty range certainly pass a {@link RangeCheck}. */
  boolean isUnchanged(KeyRange range, long ts, long until, int maxKeys) {
    checks++;
    long values = 0;
    for (byte[] at = DeadRanges.start(range); at != null && range.contains(at); ) {
      Summary summary = around(at);
      if (summary == null || summary.ts > ts) {
        return false;
      }
      values += summary.maxValues;
      if (values > maxKeys || summary.firstExpiry <= until) {
        summaries.remove(summary.start); // a new one has tighter bounds
        return false;
      }
      summary.lastUse = checks;
      at = summary.end;
    }
    for (Write write : recent) {
      if (write.ts() <= ts) {
        break;
      } else if (range.contains(write.key())) {
        return false;
      }
    }
    return ts >= recentSince;
  }

  /**
   * Counts a check that needed the store, and now and then summarizes the keys there.
   *
   * @param lastCommitTs no record is above it
   */
  void missed(KeyRange range, Database db, DeadRanges.Known dead, long lastCommitTs) {
    byte[] start = firstUncovered(range);
    if (start == null || start.length > MAX_KEY_BYTES || ++misses % missesPerSummary != 0) {
      return;
    }
    Summary summary = new Summary(start.clone(), summaries.higherKey(start), lastCommitTs);
    RecordReader records = db.skippingAtMost(MAX_SKIPPED);
    byte[] last = null;
    try (NewestRecords newest =
        new NewestRecords(
            records, KeyRange.of(start, summary.end), dead, lastCommitTs, false, passed -> {})) {
      for (long keys = 0, bytes = 0; newest.next(); keys++) {
        if (keys == SUMMARY_KEYS || bytes >= SUMMARY_BYTES) {
          summary.end = newest.key();
          break;
        }
        byte[] version = newest.version();
        summary.add(version);
        bytes += version.length;
        last = newest.key();
      }
    } catch (SkipLimitException e) {
      if (last == null) {
        return;
      }
      summary.end = DeadRanges.after(last);
    }
    if (summary.end == null || summary.end.length <= MAX_KEY_BYTES) {
      summary.lastUse = checks;
      summaries.put(summary.start, summary);
    }
    if (summaries.size() > maxSummaries) {
      summaries.remove(
          Collections.min(summaries.values(), Comparator.comparingLong(each -> each.lastUse))
              .start);
    }
  }

  /**
   * To be called before a key's newest version is written. Keeps the key's array.
   *
   * @param lastCommitTs of the store after this write
   */
  void writes(byte[] key, byte[] version, long lastCommitTs) {
    Summary summary = around(key);
    if (summary == null) {
      return;
    } else if (key.length > MAX_KEY_BYTES) {
      summaries.remove(summary.start);
      return;
    }
    summary.add(version);
    recent.addFirst(new Write(key, lastCommitTs));
    if (recent.size() > MAX_RECENT) {
      recentSince = recent.removeLast().ts();
    }
  }

  private byte @Nullable [] firstUncovered(KeyRange range) {
    for (byte[] at = DeadRanges.start(range); at != null && range.contains(at); ) {
      Summary summary = around(at);
      if (summary == null) {
        return at;
      }
      at = summary.end;
    }
    return null;
  }

  private @Nullable Summary around(byte[] key) {
    Map.Entry<byte[], Summary> before = summaries.floorEntry(key);
    if (before == null) {
      return null;
    }
    byte[] end = before.getValue().end;
    return end == null || Arrays.compareUnsigned(key, end) < 0 ? before.getValue() : null;
  }
}
