// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

/**
 * How a transaction ranks among the transactions that want the same keys. The priority is the same
 * in all its runs and groups. No result depends on it, only the order in which transactions get
 * through.
 *
 * @param since about the timestamp at which its call began, which also names the call; a lower
 *     timestamp is older. 0: not given, and the transaction is younger than all others
 * @param reserves whether the group is to keep its keys from younger transactions until it commits
 */
public record Priority(long since, boolean reserves) {

  public static final Priority NONE = new Priority(0, false);

  /** The first half of the ids that name reservations. No UUID has it, so no transaction does. */
  private static final long RESERVATION = -1;

  /**
   * Names the reservation of a call: in {@link Outcome.Locked}, and to {@link Request.Abort} it.
   */
  public static TransactionId reservationOf(long since) {
    return new TransactionId(RESERVATION, since);
  }

  /** Whether an id names a reservation instead of a transaction. */
  public static boolean isReservation(TransactionId id) {
    return id.high() == RESERVATION;
  }
}
