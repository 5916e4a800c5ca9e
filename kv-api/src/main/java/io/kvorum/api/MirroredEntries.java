// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** What a mirror holds, under the keys of the store. Any thread reads, one at a time writes. */
final class MirroredEntries<V> {

  private static final Duration RETRY_AFTER = Duration.ofSeconds(10);

  /**
   * A value.
   *
   * @param value if there is trouble, the last readable value of the key, or null
   * @param trouble why it cannot be read; else null
   * @param fingerprint differs whenever the stored bytes do
   * @param expireAt 0: never
   */
  record Mirrored<V>(
      @Nullable V value, @Nullable KvException trouble, long fingerprint, long expireAt) {

    @Nullable V read() {
      if (trouble != null) {
        throw trouble;
      }
      return value;
    }

    boolean hasValue(@Nullable V other) {
      try {
        return trouble == null && Contents.areEqualInOrder(value, other);
      } catch (RuntimeException e) {
        return false; // a faulty equals must not stop the mirror
      }
    }
  }

  /** Hears of each change, with the last readable value; {@code now} is null for a removal. */
  interface Listener<V> {
    void changed(byte[] key, @Nullable V before, @Nullable Mirrored<V> now);
  }

  /** When a value expires. */
  private record Ending(long expireAt, byte[] key) {
    static final Comparator<Ending> ORDER =
        Comparator.comparingLong(Ending::expireAt)
            .thenComparing(Ending::key, Arrays::compareUnsigned);
  }

  private final ConcurrentSkipListMap<byte[], Mirrored<V>> entries =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
  private final int limit;
  private final Listener<V> listener;
  private final AtomicInteger size = new AtomicInteger();
  private volatile boolean isFull;

  // of the thread that writes
  private final TreeSet<Ending> endings = new TreeSet<>(Ending.ORDER);

  MirroredEntries(int limit, Listener<V> listener) {
    this.limit = limit;
    this.listener = listener;
  }

  @Nullable Mirrored<V> get(byte[] key) {
    return entries.get(key);
  }

  /** Those of a range, in the order of their keys. */
  NavigableMap<byte[], Mirrored<V>> within(KeyRange range) {
    if (range.isEmpty()) {
      return Collections.emptyNavigableMap();
    }
    byte[] start = range.start();
    byte[] end = range.end();
    NavigableMap<byte[], Mirrored<V>> tail = start == null ? entries : entries.tailMap(start, true);
    return end == null ? tail : tail.headMap(end, false);
  }

  int size() {
    return size.get();
  }

  /** Whether there were more than the limit, so that these are not all. */
  boolean isFull() {
    return isFull;
  }

  /** Throws if these are not all. */
  void checkWhole() {
    if (isFull) {
      throw new OverloadedException(
          "the mirror is full: the map has more than "
              + limit
              + " entries; delete some, or open the mirror with a higher limit",
          RETRY_AFTER);
    }
  }

  /** Reads a value that the cursor stands on. */
  interface Reader<V> {
    Mirrored<V> read(byte[] key, MvccCursor cursor);
  }

  /**
   * Takes over what a cursor walks over, upwards, and nothing else.
   *
   * @throws OverloadedException if that is more than the limit
   */
  void load(MvccCursor cursor, Reader<V> reader) {
    Iterator<byte[]> old = entries.keySet().iterator();
    byte[] next = old.hasNext() ? old.next() : null;
    int loaded = 0;
    while (cursor.next()) {
      byte[] key = cursor.key();
      checkLimit(++loaded);
      while (next != null && Arrays.compareUnsigned(next, key) < 0) {
        remove(next);
        next = old.hasNext() ? old.next() : null;
      }
      if (next != null && Arrays.equals(next, key)) {
        next = old.hasNext() ? old.next() : null;
      }
      put(key, reader.read(key, cursor));
    }
    while (next != null) {
      remove(next);
      next = old.hasNext() ? old.next() : null;
    }
    isFull = false;
  }

  /** Writes one. After all changes of a commit, {@link #checkLimit} must follow. */
  void put(byte[] key, Mirrored<V> now) {
    Mirrored<V> before = entries.put(key, now);
    if (before == null) {
      var _ = size.incrementAndGet();
    } else if (before.expireAt() != 0) {
      endings.remove(new Ending(before.expireAt(), key));
    }
    if (now.expireAt() != 0) {
      endings.add(new Ending(now.expireAt(), key));
    }
    V old = before == null ? null : before.value();
    if (now.trouble() != null) {
      entries.put(key, new Mirrored<>(old, now.trouble(), now.fingerprint(), now.expireAt()));
    }
    if (before == null
        || (before.trouble() == null) != (now.trouble() == null)
        || (before.fingerprint() != now.fingerprint() && !now.hasValue(old))) {
      listener.changed(key, old, now);
    }
  }

  void remove(byte[] key) {
    Mirrored<V> before = entries.remove(key);
    if (before == null) {
      return;
    }
    var _ = size.decrementAndGet();
    if (before.expireAt() != 0) {
      endings.remove(new Ending(before.expireAt(), key));
    }
    listener.changed(key, before.value(), null);
  }

  /** Removes all with the prefix but those with the excluded one. */
  void removePrefix(byte[] prefix, byte @Nullable [] excluded) {
    KeyRange kept = excluded == null ? KeyRange.of(prefix, prefix) : KeyRange.prefix(excluded);
    for (byte[] key : within(KeyRange.prefix(prefix)).keySet()) {
      if (!kept.contains(key)) {
        remove(key);
      }
    }
  }

  /** Removes what is invisible from this timestamp on. */
  void expire(long timestamp) {
    while (!endings.isEmpty() && endings.first().expireAt() <= timestamp) {
      remove(endings.first().key());
    }
  }

  /** Throws as {@link #load} if there are too many now. */
  void checkLimit() {
    checkLimit(size.get());
  }

  private void checkLimit(int count) {
    if (count > limit) {
      isFull = true;
      checkWhole();
    }
  }
}
