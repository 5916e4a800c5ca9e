// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Makes the clock hints that a leader stamps into the entries it proposes: 48 bits of milliseconds
 * and 16 logical bits. The hints rise strictly while the clock stands still or runs back a little;
 * a clock that was set back by more is followed, since the log makes timestamps that rise without
 * the clock. But hints stay above a closed timestamp. Any thread.
 */
final class LeaderClock {

  /** How far ahead of this replica's clock a timestamp may be that a command brings along. */
  static final long MAX_AHEAD_MILLIS = 1_000;

  private static final long MAX_AHEAD = MAX_AHEAD_MILLIS << LOGICAL_BITS;

  private final LongSupplier epochMillis;
  private final AtomicLong last = new AtomicLong();
  private final AtomicLong closed = new AtomicLong();

  LeaderClock(LongSupplier epochMillis) {
    this.epochMillis = epochMillis;
  }

  /**
   * The hint for a command: this replica's clock, regardless of the command's own hint. A command
   * that only follows other groups gets no higher hint than it asks for, or quiet groups would
   * overtake each other for ever.
   *
   * @throws InvalidArgumentException if the command would drag the database into the future: its
   *     hint, or the time that it asks for, is too far ahead of this replica's clock
   */
  long hintFor(Command command) {
    long now = epochMillis.getAsLong() << LOGICAL_BITS;
    checkAhead(command.clockHint(), now);
    for (Request request : command.requests()) {
      Request inner = request.unnumbered();
      if (inner instanceof Request.Clock clock && clock.kind() != Request.Clock.Kind.LEAP) {
        checkAhead(clock.atLeast(), now);
      } else if (inner instanceof Request.HandOver handOver) {
        checkAhead(handOver.after(), now);
      }
    }
    long hint =
        last.updateAndGet(
            previous -> previous > now + MAX_AHEAD ? now : Math.max(previous + 1, now));
    return Math.min(Math.max(hint, closed.get() + 1), command.followsTo().orElse(Long.MAX_VALUE));
  }

  /**
   * Returns this replica's clock; all later hints are above it, except the hints of commands that
   * only follow.
   */
  long close() {
    return closed.accumulateAndGet(epochMillis.getAsLong() << LOGICAL_BITS, Math::max);
  }

  private static void checkAhead(long ts, long now) {
    if (ts > now + MAX_AHEAD) {
      throw new InvalidArgumentException(
          "the requested timestamp "
              + ts
              + " is "
              + ((ts - now) >>> LOGICAL_BITS)
              + " ms ahead of this replica's clock; the limit is "
              + MAX_AHEAD_MILLIS
              + " ms. Check the clocks of the client's host and the replica's host");
    }
  }
}
