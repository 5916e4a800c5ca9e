// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A deleted key keeps its tombstone until the watermark has passed it, so whoever
 * looks for the head of a queue would step over all that was taken from it in the last minutes, again
 * and again. What one walk has stepped over, the next ones skip.
 *
 * Only the holder of the write mutex changes the ranges, and takes a key out before the write of that key
 * reaches the database. So whatever a database shows while a list is in force, nothing in the list's
 * ranges is live. A walk at a pinned view uses a list that was in force when the view was pinned.
 *
 * A key that a standing prefix delete hides counts as dead, though its record does not say so yet.
 *
 * A range serves only reads at or above the last of its deletes. That is why what was deleted just now
 * gets a range of its own beside an old, long one, until it has grown to half the length of that.
 */

/**
 * The longest ranges of user keys that are known to hold nothing live, so that walks need not step
 * over their dead keys. It is forgotten with the process. Changed by the holder of the write mutex,
 * read by all.
 */
final class DeadRanges {

  /** A shorter walk over dead keys is not worth a range. */
  static final int MIN_KEYS = 64;

  static final int MAX_RANGES = 256;

  /** Of the two bounds of a range together: with longer ones it is not worth its memory. */
  private static final int MAX_BOUNDS = 4_096;

  /** Stands for the end of all keys, since a range needs one. The few above it stay unknown. */
  private static final byte[] HIGH_KEY = {-1, -1, -1, -1, -1, -1, -1, -1};

  /**
   * The keys {@code from <= key < to}.
   *
   * @param since no read at or above this timestamp finds a live version, and no newest version is
   *     above it
   * @param keys how many were dead there when it was learned; a part of a range keeps the number
   * @param share how many of them may lie in this part: a split gives each part half
   */
  record Range(byte[] from, byte[] to, long since, int keys, int share) {

    Range(byte[] from, byte[] to, long since, int keys) {
      this(from, to, since, keys, keys);
    }

    private Range part(byte[] partFrom, byte[] partTo) {
      return new Range(partFrom, partTo, since, keys, share / 2);
    }
  }

  /** What was known at one moment, in the order of keys. Never changes. */
  static final class Known {

    static final Known NOTHING = new Known(List.of());

    private final List<Range> ranges;

    private Known(List<Range> ranges) {
      this.ranges = ranges;
    }

    /** The range that holds the key and serves reads at {@code ts}; null when there is none. */
    @Nullable Range at(byte[] key, long ts) {
      int index = firstEndingAbove(key);
      if (index == ranges.size()) {
        return null;
      }
      Range range = ranges.get(index);
      boolean holds = Arrays.compareUnsigned(range.from(), key) <= 0;
      return holds && range.since() <= ts ? range : null;
    }

    /**
     * The first range in the direction of a walk that overlaps the keys, serves reads at {@code
     * ts}, and is long enough to be worth an iterator; null when there is none.
     */
    @Nullable Range firstLong(KeyRange keys, long ts, boolean reverse) {
      byte[] end = keys.end();
      Range found = null;
      for (int i = firstEndingAbove(start(keys)); i < ranges.size() && !keys.isEmpty(); i++) {
        Range range = ranges.get(i);
        if (end != null && Arrays.compareUnsigned(range.from(), end) >= 0) {
          break;
        }
        if (range.since() <= ts && range.share() >= MIN_KEYS) {
          found = range;
          if (!reverse) {
            break;
          }
        }
      }
      return found;
    }

    int size() {
      return ranges.size();
    }

    private int firstEndingAbove(byte[] key) {
      int low = 0;
      int high = ranges.size();
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (Arrays.compareUnsigned(ranges.get(middle).to(), key) > 0) {
          high = middle;
        } else {
          low = middle + 1;
        }
      }
      return low;
    }
  }

  /** Of what cursors have met, so many keys are passed at a time. All writers wait for it. */
  private static final int LEARNED_A_STEP = 2_000;

  /** A reader learns a run of this length itself, because a write may not come for long. */
  static final int LEARNED_AT_ONCE = 512;

  /** A reader waits for the write mutex about as long as its steps over the run have taken. */
  private static final long STEP_NANOS = 1_000;

  private record Store(WriteMutex mutex, RecordReader records, LongSupplier lastCommitTs) {}

  private final int maxRanges;
  private volatile @Nullable Store store;
  private volatile Known known = Known.NOTHING;

  /** What a cursor has stepped over, to be learned. */
  private volatile @Nullable KeyRange met;

  /** The lowest key that the write under way deletes, and how many it deletes. */
  private byte @Nullable [] firstDeleted;

  private int deleted;

  DeadRanges(int maxRanges) {
    this.maxRanges = maxRanges;
  }

  Known known() {
    return known;
  }

  /** To be called before a value of the key is written. */
  void writes(byte[] key) {
    List<Range> ranges = known.ranges;
    int index = known.firstEndingAbove(key);
    if (index < ranges.size() && Arrays.compareUnsigned(ranges.get(index).from(), key) <= 0) {
      publish(without(ranges, key, after(key)));
    }
  }

  /** To be called before a tombstone is written, in the order of the keys. */
  void deletes(byte[] key, long commitTs) {
    Range range = known.at(key, Long.MAX_VALUE);
    if (range != null && commitTs > range.since()) {
      writes(key);
    }
    firstDeleted = deleted++ == 0 ? key : firstDeleted;
  }

  /**
   * Learns that a committed delete has left nothing live with the prefix.
   *
   * @param spared keys that it does not hold for
   */
  void cleared(byte[] prefix, List<KeyRange> spared, long commitTs) {
    byte[] end = Objects.requireNonNullElse(KeyRange.prefix(prefix).end(), HIGH_KEY);
    List<KeyRange> inOrder = new ArrayList<>(spared);
    inOrder.sort(Comparator.comparing(DeadRanges::start, Arrays::compareUnsigned));
    inOrder.add(KeyRange.from(end));
    byte[] from = prefix;
    for (KeyRange gap : inOrder.subList(0, Math.min(inOrder.size(), maxRanges))) {
      byte[] to = Arrays.compareUnsigned(start(gap), end) < 0 ? start(gap) : end;
      if (Arrays.compareUnsigned(from, to) < 0) {
        add(new Range(from, to, commitTs, MIN_KEYS));
      }
      byte[] after = gap.end();
      if (after == null) {
        return;
      }
      from = Arrays.compareUnsigned(from, after) < 0 ? after : from;
    }
  }

  /**
   * Forgets the end of a cleared prefix, in which no record stands. Each key that is appended there
   * would split the range.
   *
   * @param end null: of all keys
   */
  void endsAt(byte[] from, byte @Nullable [] end) {
    byte[] to = Objects.requireNonNullElse(end, HIGH_KEY);
    Range last = known.at(from, Long.MAX_VALUE);
    if (last != null && Arrays.compareUnsigned(last.to(), to) >= 0) {
      publish(without(known.ranges, from, to));
    }
  }

  static byte[] start(KeyRange range) {
    return Objects.requireNonNullElse(range.start(), new byte[0]);
  }

  /** From now on, {@link #meets} may take the mutex. */
  void learnsAtOnce(WriteMutex mutex, RecordReader records, LongSupplier lastCommitTs) {
    store = new Store(mutex, records, lastCommitTs);
  }

  /**
   * Says that a cursor has stepped over many dead keys there. By any user of the database, which
   * learns a long run in steps between the writes. Of what is left to writes, the last run counts.
   */
  void meets(KeyRange range, int keys) {
    Store in = keys >= LEARNED_AT_ONCE ? store : null;
    KeyRange rest = range;
    while (rest != null && in != null && in.mutex().tryLockAfterWriters(keys * STEP_NANOS)) {
      try {
        rest = learnPart(in.records(), rest, in.lastCommitTs().getAsLong());
      } finally {
        in.mutex().unlock();
      }
    }
    if (rest != null) {
      met = rest;
    }
  }

  /**
   * Learns a run of keys that the last write has deleted, and a bounded part of what cursors have
   * met. By the holder of the write mutex.
   */
  void learn(RecordReader records, long lastCommitTs) {
    if (firstDeleted != null && deleted >= MIN_KEYS) {
      learnRun(records, firstDeleted, deleted, lastCommitTs);
    }
    firstDeleted = null;
    deleted = 0;
    learnMet(records, lastCommitTs);
  }

  /*
   * Or the first scan after many such writes would step over all their keys at once, and its range
   * check would hold up the log as long. It ends at the first live key, so scattered deletes cost
   * two seeks.
   */
  private void learnRun(RecordReader records, byte[] first, int keys, long ts) {
    byte[] start = startOfGap(records, first);
    Walk walk = new Walk(start, ts);
    try (NewestRecords newest = walk.over(records, null)) {
      boolean more = newest.next();
      for (int steps = 0; more && steps < keys && deadSince(newest.version(), ts) >= 0; steps++) {
        more = walk.move(newest);
      }
    }
    walk.end();
  }

  /* The end of the range before the key if no record lies between, so that the two can merge. */
  private byte[] startOfGap(RecordReader records, byte[] key) {
    int index = known.firstEndingAbove(key);
    if (index == 0) {
      return key;
    }
    byte[] end = known.ranges.get(index - 1).to();
    if (Arrays.equals(end, key)) {
      return key;
    }
    try (RecordIterator between =
        records.records(StoreKeys.newestFrom(end), StoreKeys.newestTo(key))) {
      return between.first() ? key : end;
    }
  }

  private void learnMet(RecordReader records, long lastCommitTs) {
    KeyRange range = met;
    if (range != null) {
      met = null;
      KeyRange rest = learnPart(records, range, lastCommitTs);
      if (rest != null && met == null) {
        met = rest;
      }
    }
  }

  /** Learns the beginning of a range. Returns the rest, if any. */
  private @Nullable KeyRange learnPart(RecordReader records, KeyRange range, long lastCommitTs) {
    Walk walk = new Walk(start(range), lastCommitTs);
    boolean more;
    try (NewestRecords newest = walk.over(records, range.end())) {
      more = newest.next();
      for (int steps = 0; more && steps < LEARNED_A_STEP; steps++) {
        more = walk.move(newest);
      }
    }
    walk.endAt(more ? null : range.end());
    return more ? KeyRange.of(walk.from, range.end()) : null;
  }

  private void add(Range added) {
    List<Range> ranges = without(known.ranges, added.from(), added.to());
    int index = new Known(ranges).firstEndingAbove(added.from());
    Range merged = added;
    while (index > 0 && absorbs(merged, ranges.get(index - 1))) {
      merged = join(ranges.remove(--index), merged);
    }
    while (index < ranges.size() && absorbs(merged, ranges.get(index))) {
      merged = join(merged, ranges.remove(index));
    }
    ranges.add(index, merged);
    publish(ranges);
  }

  private static Range join(Range lower, Range upper) {
    return new Range(
        lower.from(),
        upper.to(),
        Math.max(lower.since(), upper.since()),
        sum(lower.keys(), upper.keys()),
        sum(lower.share(), upper.share()));
  }

  private static int sum(int one, int other) {
    return (int) Math.min(Integer.MAX_VALUE, (long) one + other);
  }

  private void publish(List<Range> ranges) {
    ranges.removeIf(range -> range.from().length + range.to().length > MAX_BOUNDS);
    while (ranges.size() > maxRanges) {
      int shortest = 0;
      for (int i = 1; i < ranges.size(); i++) {
        shortest = ranges.get(i).share() < ranges.get(shortest).share() ? i : shortest;
      }
      ranges.remove(shortest);
    }
    known = new Known(ranges);
  }

  private static boolean absorbs(Range added, Range old) {
    boolean adjoins =
        Arrays.equals(old.to(), added.from()) || Arrays.equals(added.to(), old.from());
    return adjoins && old.keys() / 2 <= added.keys();
  }

  private static List<Range> without(List<Range> ranges, byte[] from, byte[] to) {
    List<Range> rest = new ArrayList<>(ranges.size() + 2);
    for (Range range : ranges) {
      boolean before = Arrays.compareUnsigned(range.to(), from) <= 0;
      if (before || Arrays.compareUnsigned(to, range.from()) <= 0) {
        rest.add(range);
        continue;
      }
      if (Arrays.compareUnsigned(range.from(), from) < 0) {
        rest.add(range.part(range.from(), from));
      }
      if (Arrays.compareUnsigned(to, range.to()) < 0) {
        rest.add(range.part(to, range.to()));
      }
    }
    return rest;
  }

  /** The lowest key above this one. */
  static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /**
   * When the newest version of a key died, if a read at {@code ts} finds it dead and nothing newer;
   * -1 when it is no dead key at {@code ts}.
   */
  static long deadSince(byte[] newest, long ts) {
    long commitTs = VersionBytes.commitTs(newest);
    if (commitTs > ts || VersionBytes.isLiveAt(newest, ts)) {
      return -1;
    }
    return VersionBytes.isTombstone(newest)
        ? commitTs
        : Math.max(commitTs, VersionBytes.expireAt(newest));
  }

  /**
   * Learns from a walk upwards over the newest stored versions, as they are now. By the holder of
   * the write mutex.
   */
  final class Walk {

    private final long ts;
    private byte[] from;
    private byte @Nullable [] last;
    private long since;
    private int keys;

    /**
     * @param from where the walk begins: it sees every record from there on
     * @param ts of the read, or of a conflict check
     */
    Walk(byte[] from, long ts) {
      this.from = from;
      this.ts = ts;
    }

    /** Opens the records of this walk, up to a key; null: all. */
    NewestRecords over(RecordReader records, byte @Nullable [] end) {
      return new NewestRecords(records, KeyRange.of(from, end), known, ts, false, this::pass);
    }

    /** Takes the next record. Returns the range to leave if the record lies in one, else null. */
    @Nullable Range next(byte[] key, byte[] newest) {
      long dead = deadSince(newest, ts);
      if (dead < 0) {
        end();
        from = after(key);
        return null;
      }
      Range range = known.at(key, ts);
      if (range != null) {
        pass(range);
        return range;
      }
      last = key;
      since = Math.max(since, dead);
      keys++;
      return null;
    }

    private void pass(Range range) {
      end();
      from = range.to();
    }

    /** Takes the record where the walk stands, and moves on to the next one to be taken. */
    private boolean move(NewestRecords newest) {
      Range range = next(newest.key(), newest.version());
      return range == null ? newest.next() : newest.leave(range);
    }

    /** To be called when the walk ends, wherever that is. */
    void end() {
      endAt(null);
    }

    /** As {@link #end}, after all records below the bound were taken; null: there is no bound. */
    private void endAt(byte @Nullable [] bound) {
      if (last != null && keys >= MIN_KEYS) {
        add(new Range(from, bound == null ? after(last) : bound, since, keys));
      }
      if (last != null) {
        from = after(last);
      }
      last = null;
      since = 0;
      keys = 0;
    }
  }
}
