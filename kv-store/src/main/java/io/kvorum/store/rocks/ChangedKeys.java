// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/*
 * Implementation notes. A tree would cost every write, also where nobody checks a range. So keys are
 * appended to a run, and the first check that needs a run sorts it. A check searches only the runs
 * since its snapshot.
 */

/**
 * The keys that have changed last, within a fixed memory. One thread.
 *
 * <p>Invariant: the runs hold each added change above {@link #forgottenTs}.
 */
final class ChangedKeys {

  private static final int CHANGE_BYTES = 48;

  /** A run counts as this long, which bounds the runs that one check searches. */
  private static final int RUN_BYTES = 512;

  /** The oldest run is forgotten as a whole, so a run takes only a part of the memory. */
  private static final int FULL_RUNS = 8;

  private static final Comparator<Change> BY_KEY = (a, b) -> Arrays.compareUnsigned(a.key, b.key);

  @SuppressWarnings("ArrayRecordComponent") // compared by BY_KEY
  private record Change(byte[] key, long ts) {}

  private static final class Run {
    final List<Change> changes = new ArrayList<>();
    long bytes = RUN_BYTES;
    long lastTs; // of this run and all older ones
    boolean isSorted;

    boolean hasChangeIn(KeyRange range, long afterTs) {
      if (!isSorted) {
        changes.sort(BY_KEY);
        isSorted = true;
      }
      byte[] start = DeadRanges.start(range);
      Comparator<Change> beforeEquals = (held, wanted) -> BY_KEY.compare(held, wanted) < 0 ? -1 : 1;
      int first = -1 - Collections.binarySearch(changes, new Change(start, 0), beforeEquals);
      for (int i = first; i < changes.size() && range.contains(changes.get(i).key); i++) {
        if (changes.get(i).ts > afterTs) {
          return true;
        }
      }
      return false;
    }
  }

  private final long maxBytes;
  private final Deque<Run> runs = new ArrayDeque<>(); // the newest first
  private long bytes;
  private long lastTs;
  private long forgottenTs;

  ChangedKeys(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Keeps the key's array. */
  void add(byte[] key, long ts) {
    Run run = runs.peekFirst();
    if (run == null || run.isSorted || run.bytes > maxBytes / FULL_RUNS) {
      run = new Run();
      runs.addFirst(run);
      bytes += run.bytes;
    }
    run.changes.add(new Change(key, ts));
    run.bytes += CHANGE_BYTES + key.length;
    bytes += CHANGE_BYTES + key.length;
    lastTs = Math.max(lastTs, ts);
    run.lastTs = lastTs;
    while (bytes > maxBytes) {
      Run oldest = runs.removeLast();
      bytes -= oldest.bytes;
      forgottenTs = oldest.lastTs;
    }
  }

  /** Whether no key of the range was added with a later time. False if that is forgotten. */
  boolean hasNoneIn(KeyRange range, long afterTs) {
    if (afterTs < forgottenTs) {
      return false;
    }
    for (Run run : runs) {
      if (run.lastTs <= afterTs) {
        break;
      } else if (run.hasChangeIn(range, afterTs)) {
        return false;
      }
    }
    return true;
  }
}
