// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

/**
 * The highest timestamp that a leader may close, that is, promise without an entry that nothing
 * commits at or below it. The leader keeps such a promise by its clock hints, and the state machine
 * keeps it for all later leaders.
 *
 * @param term of that leader
 */
public record Ceiling(long ts, long term) {

  /** How far a ceiling lies ahead of the entry that sets it. */
  public static final long AHEAD_MILLIS = 3_000;

  static final Ceiling NONE = new Ceiling(0, 0);

  /** The lowest timestamp at which an entry of this term may commit. */
  public long lowestFor(long entryTerm) {
    return ts == 0 || entryTerm == term ? 0 : Math.min(ts, Long.MAX_VALUE - 1) + 1;
  }
}
