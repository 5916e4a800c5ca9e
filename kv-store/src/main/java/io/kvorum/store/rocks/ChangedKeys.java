// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import java.util.ArrayDeque;
import java.util.Deque;

/*
 * Implementation notes. Sorting would cost more than it saves: a check compares only the keys since
 * its snapshot, and few checks see the same key.
 */

/**
 * The keys that have changed last, within a fixed memory. One thread.
 *
 * <p>Invariant: it holds each added change above {@link #forgottenTs}.
 */
final class ChangedKeys {

  private static final int CHANGE_BYTES = 56;

  /**
   * @param highestTs of this change and all that were added before it
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Change(byte[] key, long ts, long highestTs) {}

  private final long maxBytes;
  private final Deque<Change> changes = new ArrayDeque<>(); // the newest first
  private long bytes;
  private long highestTs;
  private long forgottenTs;

  ChangedKeys(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Keeps the key's array. */
  void add(byte[] key, long ts) {
    highestTs = Math.max(highestTs, ts);
    changes.addFirst(new Change(key, ts, highestTs));
    bytes += CHANGE_BYTES + key.length;
    while (bytes > maxBytes) {
      Change oldest = changes.removeLast();
      bytes -= CHANGE_BYTES + oldest.key.length;
      forgottenTs = oldest.highestTs;
    }
  }

  /** Whether no key of the range was added with a later time. False if that is forgotten. */
  boolean hasNoneIn(KeyRange range, long afterTs) {
    if (afterTs < forgottenTs) {
      return false;
    }
    for (Change change : changes) {
      if (change.highestTs <= afterTs) {
        break;
      } else if (change.ts > afterTs && range.contains(change.key)) {
        return false;
      }
    }
    return true;
  }
}
