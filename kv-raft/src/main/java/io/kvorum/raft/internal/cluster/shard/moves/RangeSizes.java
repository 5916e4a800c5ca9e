// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import java.util.ArrayList;
import java.util.List;

/**
 * The bytes of a range, in a bounded number of slices of about equal size. Few keys have a slice
 * each. One thread.
 */
final class RangeSizes implements RangeSample.Sink {

  static final int MAX_SLICES = 4_096;
  static final int MAX_KEY_BYTES = 1 << 20;

  /** The keys from {@code start} up to the next slice, and their bytes with those of the values. */
  record Slice(byte[] start, long bytes) {}

  private List<Slice> slices = new ArrayList<>();
  private long keyBytes;
  private long full; // a slice of this size takes no more keys

  @Override
  public void skip(byte[] from, long keys, long bytes) {
    add(from, bytes);
  }

  @Override
  public void add(byte[] key, long bytes) {
    append(key, bytes);
    if (slices.size() > MAX_SLICES || keyBytes > MAX_KEY_BYTES) {
      List<Slice> finer = slices;
      full = 2 * finer.stream().mapToLong(Slice::bytes).sum() / finer.size();
      slices = new ArrayList<>();
      keyBytes = 0;
      finer.forEach(slice -> append(slice.start(), slice.bytes()));
    }
  }

  private void append(byte[] key, long bytes) {
    Slice last = slices.isEmpty() ? null : slices.get(slices.size() - 1);
    if (last != null && last.bytes() < full) {
      slices.set(slices.size() - 1, new Slice(last.start(), last.bytes() + bytes));
    } else {
      slices.add(new Slice(key, bytes));
      keyBytes += key.length;
    }
  }

  /** In the order of their keys. */
  List<Slice> slices() {
    return slices;
  }
}
