// SPDX-License-Identifier: Apache-2.0
package io.kvorum.specimen.mutated;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Has a mutant of each kind and of each fate. */
public final class Tank {

  private static final Logger LOG = LoggerFactory.getLogger(Tank.class);

  private final List<byte[]> buckets = new ArrayList<>();
  private final BitSet marks = new BitSet();

  public synchronized long fill(int count) {
    if (count < 0) {
      throw new IllegalArgumentException(count < -9 ? "far too few" : "too few");
    }
    for (int i = 0; i < count; i = i + 1) {
      buckets.add(new byte[1 << 20]);
    }
    notifyAll();
    LOG.debug("{}", count > 1 ? "buckets" : "a bucket");
    return buckets.size();
  }

  public boolean mark() {
    while (marks.isEmpty()) {
      marks.set(1);
    }
    return marks.get(1);
  }

  public synchronized void drain() {
    var _ = buckets.remove(0);
  }

  @Override
  public synchronized String toString() {
    return buckets.isEmpty() ? "empty" : "filled";
  }
}
