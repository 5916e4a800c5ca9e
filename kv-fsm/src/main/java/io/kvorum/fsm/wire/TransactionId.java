// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import java.util.Locale;
import java.util.UUID;

/**
 * Names a transaction of two phases: 128 bits that its initiator makes, and that no other
 * transaction ever has.
 */
public record TransactionId(long high, long low) {

  /**
   * A new id for a transaction over several groups.
   *
   * @param group the first half of the id of the Raft group that decides it
   */
  public static TransactionId decidedBy(long group) {
    TransactionId random = random();
    return new TransactionId(group, random.high ^ Long.rotateLeft(random.low, Integer.SIZE));
  }

  /** A new id, from a strong random source. */
  public static TransactionId random() {
    UUID uuid = UUID.randomUUID();
    return new TransactionId(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits());
  }

  /** 32 hex digits. */
  @Override
  public String toString() {
    return String.format(Locale.ROOT, "%016x%016x", high, low);
  }
}
