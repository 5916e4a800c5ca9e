// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A counter that several clients raise under a lock. Each count is acknowledged once, and a later
 * holder of the lock writes a higher count. Thread-safe.
 */
final class GuardedCounter {

  private final String key;
  private final NavigableMap<Long, Long> counts = new TreeMap<>(); // by token; guarded by this

  GuardedCounter(String key) {
    this.key = key;
  }

  /** As {@link Client#call}. */
  boolean raise(Replicas replicas) {
    String answer = replicas.ask("COUNT", key);
    if (answer.equals("taken")) {
      return false;
    }
    String[] words = answer.split(" ", 2);
    acknowledged(Long.parseLong(words[0]), Long.parseLong(words[1]));
    return true;
  }

  /** How many counts were acknowledged. */
  synchronized int size() {
    return counts.size();
  }

  synchronized void acknowledged(long token, long count) {
    Map.Entry<Long, Long> before = counts.floorEntry(token);
    Map.Entry<Long, Long> after = counts.ceilingEntry(token);
    if ((before != null && before.getValue() >= count)
        || (after != null && after.getValue() <= count)) {
      throw new AssertionError(
          "the lock "
              + key
              + " had two holders, or a guarded write was lost. The test counter must rise with"
              + " the fencing token, but token "
              + token
              + " wrote count "
              + count
              + "; the adjacent token=count pairs are "
              + before
              + " and "
              + after);
    }
    counts.put(token, count);
  }
}
