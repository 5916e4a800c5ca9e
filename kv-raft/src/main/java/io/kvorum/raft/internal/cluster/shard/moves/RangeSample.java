// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.Deadline;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The table files tell how many of their bytes lie between two keys, without
 * a read. But those bytes are compressed, and deleted keys count. So the range is cut into strata of
 * equal bytes of files. The first keys of each are read, and tell what a byte of files is worth
 * there. Keys in memory count as far as the samples meet them.
 *
 * A large value counts only if a sample meets it. It takes a few bytes of files, and would make its
 * whole stratum look like values of that size.
 */

/**
 * Finds the sizes within a range with a bounded number of reads. A range of up to {@code strata *
 * sampleBytes} bytes of table files is read as a whole.
 *
 * @param fileBytes about how many bytes of table files some keys take
 * @param sampleBytes of table files that are read of each stratum; many blocks
 */
public record RangeSample(
    StoreReader store, ToLongFunction<KeyRange> fileBytes, int strata, long sampleBytes) {

  static final int STRATA = 256;
  static final long SAMPLE_BYTES = 256 << 10;

  /** How often a sample is measured while it is read. */
  private static final int POLLS = 16;

  /** The end of a stratum is sought in so many bytes behind the common prefix of two keys. */
  private static final int DIGITS = 256;

  /** Takes the findings in the order of their keys. */
  public interface Sink {

    /** One key, and its bytes with those of its value. */
    void add(byte[] key, long bytes);

    /** An estimate for the keys from this one up to the next finding. */
    void skip(byte[] from, long keys, long bytes);
  }

  RangeSizes measure(KeyRange range, long ts, Deadline deadline) {
    RangeSizes sizes = new RangeSizes();
    measure(range, ts, deadline, sizes);
    return sizes;
  }

  /**
   * Measures the keys as they were at a timestamp.
   *
   * @throws UnavailableException at the deadline
   */
  public void measure(KeyRange range, long ts, Deadline deadline, Sink sizes) {
    long stratum = fileBytes.applyAsLong(range) / strata;
    byte[] last = stratum > sampleBytes ? lastKey(range, ts) : null;
    KeyRange rest = range;
    while (rest != null) {
      try (MvccCursor cursor = store.openCursor(rest, ts, false)) {
        byte[] next = measureStratum(cursor, stratum, last, sizes, deadline);
        rest = next == null ? null : KeyRange.of(next, range.end());
      }
    }
  }

  private byte @Nullable [] lastKey(KeyRange range, long ts) {
    try (MvccCursor cursor = store.openCursor(range, ts, true)) {
      return cursor.next() ? cursor.key() : null;
    }
  }

  /* Returns where the next stratum begins; null at the end. Without a last key it reads all. */
  private byte @Nullable [] measureStratum(
      MvccCursor cursor, long stratum, byte @Nullable [] last, Sink sizes, Deadline deadline) {
    byte[] first = null;
    long keys = 0;
    long read = 0;
    long nextPoll = sampleBytes / POLLS;
    while (cursor.next()) {
      if (deadline.hasPassed()) {
        throw new UnavailableException("timed out sampling the keys of a range", null);
      }
      byte[] key = cursor.key();
      first = first == null ? key : first;
      if (last != null && read >= nextPoll) {
        nextPoll = read + sampleBytes / POLLS;
        long sampled = between(first, key);
        if (sampled >= sampleBytes) {
          long skipped = Math.min(stratum - sampled, between(key, last));
          if (skipped < sampleBytes / POLLS) {
            return key;
          }
          byte[] end = keyBehind(key, last, skipped);
          double factor = (double) between(key, end) / sampled;
          sizes.skip(key, Math.round(keys * factor), (long) (read * factor));
          return end;
        }
      }
      sizes.add(key, key.length + cursor.valueLength());
      keys++;
      read += key.length + (cursor.isLarge() ? 0 : cursor.valueLength());
    }
    return null;
  }

  /* Bisects for a key with nearly so many bytes before it: above from, and at most last. */
  private byte[] keyBehind(byte[] from, byte[] last, long bytes) {
    int digits = Math.min(Math.max(from.length, last.length), Arrays.mismatch(from, last) + DIGITS);
    int length = Math.min(digits + Long.BYTES, MvccStore.MAX_KEY_BYTES);
    byte[] low = from;
    byte[] high = last;
    while (true) {
      byte[] middle = middle(low, high, length);
      if (Arrays.compareUnsigned(low, middle) >= 0 || Arrays.compareUnsigned(middle, high) >= 0) {
        return high;
      }
      long missing = bytes - between(from, middle);
      if (missing <= 0) {
        high = middle;
      } else if (missing > sampleBytes / POLLS) {
        low = middle;
      } else {
        return middle;
      }
    }
  }

  /* Keys are taken as fractions of so many bytes. */
  private static byte[] middle(byte[] low, byte[] high, int length) {
    byte[] number =
        new BigInteger(1, Arrays.copyOf(low, length))
            .add(new BigInteger(1, Arrays.copyOf(high, length)))
            .shiftRight(1)
            .setBit(Byte.SIZE * length) // keeps the leading zeros
            .toByteArray();
    return Arrays.copyOfRange(number, 1, number.length);
  }

  private long between(byte[] from, byte[] to) {
    return Arrays.compareUnsigned(from, to) < 0 ? fileBytes.applyAsLong(KeyRange.of(from, to)) : 0;
  }
}
