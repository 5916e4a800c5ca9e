// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.interpret.InterpreterLimits;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * One session of this node in the log: numbers writes, and tracks the acknowledged numbers.
 * Thread-safe.
 *
 * <p>Invariants: (1) a number is given out once; (2) the floor never passes a number that is under
 * way or in doubt, so its outcome is remembered for as long as the session lives; (3) {@code
 * carried <= floor <= next}; (4) {@code next - carried} is at most the window, so the state machine
 * refuses no number for being too far ahead, whichever requests it has seen.
 */
final class ClientSession {

  private static final int WINDOW = InterpreterLimits.SESSION_WINDOW;

  private final ShortLock lock = new ShortLock();

  // Immutable after construction.
  private final long id;

  // guarded by lock
  private final BitSet done = new BitSet(WINDOW); // at or above the floor, modulo the window
  private long next = 1;
  private long floor = 1;
  private long carried = 1; // the highest floor that is certain to have reached the state machine
  private int underWay;
  private int inDoubt;

  // written under lock
  private volatile long lastUse;
  private volatile long lastSign; // of life: it did not expire before this and its time to live

  /**
   * @param openedNanos when the request that opened it was sent
   */
  ClientSession(long id, long openedNanos) {
    this.id = id;
    this.lastUse = openedNanos;
    this.lastSign = openedNanos;
  }

  long id() {
    return id;
  }

  /** The next number; null when the window is used up. */
  @Nullable SequenceNumber take(long nowNanos) {
    try (var _ = lock.hold()) {
      if (next - carried >= WINDOW) {
        return null;
      }
      lastUse = nowNanos;
      underWay++;
      return new SequenceNumber(this, next++, floor, nowNanos);
    }
  }

  /** The write has an outcome, which its caller is told. */
  void answered(SequenceNumber ticket) {
    try (var _ = lock.hold()) {
      carried = Math.max(carried, ticket.acknowledgedBelow());
      sign(ticket.takenNanos());
      finish(ticket);
    }
  }

  /** The write is in no log and never will be. */
  void neverProposed(SequenceNumber ticket) {
    try (var _ = lock.hold()) {
      finish(ticket);
    }
  }

  /** The caller does not know the outcome of the write, and may ask. */
  void inDoubt(SequenceNumber ticket) {
    try (var _ = lock.hold()) {
      underWay--;
      inDoubt++;
    }
  }

  private void finish(SequenceNumber ticket) {
    underWay--;
    done.set(slot(ticket.sequence()));
    while (floor < next && done.get(slot(floor))) {
      done.clear(slot(floor));
      floor++;
    }
  }

  private static int slot(long sequence) {
    return (int) (sequence % WINDOW);
  }

  /** A request of the session that was sent then has been answered. */
  void sign(long sentNanos) {
    try (var _ = lock.hold()) {
      if (sentNanos - lastSign > 0) {
        lastSign = sentNanos;
      }
    }
  }

  long nanosSinceSign(long nowNanos) {
    return nowNanos - lastSign;
  }

  long nanosSinceUse(long nowNanos) {
    return nowNanos - lastUse;
  }

  /** Whether a write is under way. */
  boolean isBusy() {
    try (var _ = lock.hold()) {
      return underWay > 0;
    }
  }

  /** Whether no caller needs the session's outcomes: no write is under way or in doubt. */
  boolean isSettled() {
    try (var _ = lock.hold()) {
      return underWay == 0 && inDoubt == 0;
    }
  }
}
