// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

import io.kvorum.raft.internal.runtime.Pacing;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Bounds the appends that a follower has not answered, and so holds on its heap. Two appends keep a
 * low-latency link busy, as entries that arrive together travel together. A high-latency link gets
 * more appends, if they are small. One thread at a time.
 */
public final class AppendWindow {

  /** This many appends may be in flight regardless of their size. */
  public static final int OF_ANY_SIZE = 2;

  /** A further append is sent while the appends in flight have fewer bytes. */
  private static final long SMALL_BYTES = 1024 * 1024;

  private record Sent(long firstIndex, long lastIndex, long bytes, long nanos) {}

  private final Deque<Sent> unanswered = new ArrayDeque<>();
  private final Pacing pacing = new Pacing();
  private long bytes;

  void sent(long firstIndex, long lastIndex, long size, long now) {
    unanswered.add(new Sent(firstIndex, lastIndex, size, now));
    bytes += size;
  }

  /** The follower holds the log up to an index. */
  void matched(long index, long now) {
    while (!unanswered.isEmpty() && unanswered.element().lastIndex() <= index) {
      Sent answered = unanswered.remove();
      bytes -= answered.bytes();
      pacing.ended(answered.nanos(), now, now - answered.nanos()); // all may be its fsync
    }
  }

  /**
   * No answer is awaited any more: the stream has broken, or the follower has refused an append.
   */
  void clear() {
    unanswered.clear();
    bytes = 0;
  }

  boolean isEmpty() {
    return unanswered.isEmpty();
  }

  /** The first entry that awaits an answer, or the given index if none does. */
  long firstIndex(long otherwise) {
    return unanswered.isEmpty() ? otherwise : unanswered.element().firstIndex();
  }

  boolean isFull() {
    return unanswered.size() >= Pacing.MOST
        || (unanswered.size() >= OF_ANY_SIZE
            && (bytes >= SMALL_BYTES || pacing.spacingNanos() == Pacing.NO_OVERLAP));
  }
}
