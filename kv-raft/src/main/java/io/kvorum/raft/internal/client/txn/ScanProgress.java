// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.interpret.InterpreterLimits;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of its range that a scan has passed. Thread-safe. */
final class ScanProgress {

  private final KeyRange range;
  private final boolean reverse;

  // guarded by this
  private final List<ReadRanges.Range> full = new ArrayList<>();
  private KeyRange rest;
  private byte @Nullable [] last; // in rest
  private int count; // of the keys passed in rest
  private boolean isComplete;

  /**
   * @param range as the body has asked for it
   * @param part of the range; the scan walks only over this
   */
  ScanProgress(KeyRange range, KeyRange part, boolean reverse) {
    this.range = range;
    this.rest = part;
    this.reverse = reverse;
  }

  /** The scan has seen this key, which is not copied. */
  synchronized void pass(byte[] key) {
    if (last != null && count == InterpreterLimits.RANGE_KEYS) {
      full.add(upTo(last));
      rest = Ranges.after(rest, last, reverse);
      count = 0;
    }
    last = key;
    count++;
  }

  /** The scan has seen that there is no further key. */
  synchronized void complete() {
    isComplete = true;
  }

  /** The whole range has so many keys, which the state machine can check at once. */
  synchronized void passAll(int keys) {
    count = keys;
    isComplete = true;
  }

  /** The passed part, in pieces that the state machine can check. */
  synchronized List<ReadRanges.Range> passed() {
    List<ReadRanges.Range> all = new ArrayList<>(full);
    if (isComplete) {
      all.add(new ReadRanges.Range(rest, count, range));
    } else if (last != null) {
      all.add(upTo(last));
    }
    return all;
  }

  private ReadRanges.Range upTo(byte[] key) {
    KeyRange keys =
        reverse
            ? KeyRange.of(key, rest.end())
            : KeyRange.of(rest.start(), KeyRange.only(key).end());
    return new ReadRanges.Range(keys, count, range);
  }
}
