// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.lock;

import java.util.UUID;

/**
 * The state of an entry of a lease, after a step of its own or a change by another writer.
 *
 * @param seat the number of the seat, with {@link Kind#HELD}
 * @param timestamp the token with {@link Kind#HELD}; the timestamp of the ticket with {@link
 *     Kind#WAITING}
 * @param why the reason, with {@link Kind#INVALID}
 */
public record StepResult(UUID entry, Kind kind, int seat, long timestamp, String why) {

  /** The order is part of the format of replies. */
  public enum Kind {
    /** The entry holds a seat. */
    HELD,
    /** The entry waits in the queue. */
    WAITING,
    /** All seats are taken, and the step does not wait. */
    BUSY,
    /** The entry's seat or key belongs to another owner. */
    LOST,
    /** The entry was announced, released or withdrawn. */
    DONE,
    /** Nothing has changed: a prepared transaction locks a key. */
    LOCKED,
    /** The lease does not keep the entry in this group: its key has moved, or was overwritten. */
    DETACHED,
    /** Nothing has changed: the step can never be carried out. */
    INVALID
  }

  public static StepResult of(UUID entry, Kind kind) {
    return new StepResult(entry, kind, 0, 0, "");
  }

  public static StepResult held(UUID entry, int seat, long token) {
    return new StepResult(entry, Kind.HELD, seat, token, "");
  }

  public static StepResult waiting(UUID entry, long since) {
    return new StepResult(entry, Kind.WAITING, 0, since, "");
  }

  public static StepResult invalid(UUID entry, String why) {
    return new StepResult(entry, Kind.INVALID, 0, 0, why);
  }
}
