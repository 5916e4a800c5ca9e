// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.RaftBatch;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * How many sessions, transactions of two phases, open uploads and leases there are, and when
 * something is due next. With one lookup for a whole batch of entries, these totals show that a
 * plain write has nothing to check.
 */
final class Totals {

  /** The record's length in version 0.1. */
  private static final int FIRST_BYTES = 3 * Integer.BYTES + Long.BYTES;

  /** The record's length before ranges are handed over. */
  private static final int SECOND_BYTES = FIRST_BYTES + Integer.BYTES + Long.BYTES;

  /** The record's length without leases. */
  private static final int THIRD_BYTES = SECOND_BYTES + Long.BYTES;

  /** The record's length without a ceiling. */
  private static final int FOURTH_BYTES = THIRD_BYTES + Integer.BYTES + 2 * Long.BYTES;

  private final RaftBatch batch;
  private int sessions;
  private int prepared;
  private int uploads;
  private int unsettled;
  private long lastPhaseTwo;
  private long holdingsTs;
  private int leases;
  private long term;
  private long termTs;
  private Ceiling ceiling = Ceiling.NONE;
  private long nextDue = Long.MAX_VALUE;

  Totals(RaftBatch batch) {
    this.batch = batch;
    byte[] value = batch.getRecord(RecordKeys.totals());
    if (value != null) {
      ByteBuffer bytes = ByteBuffer.wrap(value);
      sessions = bytes.getInt();
      prepared = bytes.getInt();
      nextDue = bytes.getLong();
      uploads = bytes.getInt();
      if (bytes.hasRemaining()) {
        unsettled = bytes.getInt();
        lastPhaseTwo = bytes.getLong();
      }
      if (bytes.hasRemaining()) {
        holdingsTs = bytes.getLong();
      }
      if (bytes.hasRemaining()) {
        leases = bytes.getInt();
        term = bytes.getLong();
        termTs = bytes.getLong();
      }
      ceiling = ceiling(value);
    }
  }

  int sessions() {
    return sessions;
  }

  int prepared() {
    return prepared;
  }

  int uploads() {
    return uploads;
  }

  /**
   * Transactions that this group decides, and whose participants may not have heard the decision.
   */
  int unsettled() {
    return unsettled;
  }

  /** Nothing is due before this timestamp. */
  long nextDue() {
    return nextDue;
  }

  void addSessions(int change) {
    sessions += change;
    write();
  }

  void addPrepared(int change) {
    prepared += change;
    write();
  }

  void addUploads(int change) {
    uploads += change;
    write();
  }

  void addUnsettled(int change) {
    unsettled += change;
    write();
  }

  int leases() {
    return leases;
  }

  /** A lease is opened by an entry of this term. */
  void addLease(long entryTerm) {
    if (leases++ == 0) {
      term = entryTerm;
      termTs = 0;
    }
    write();
  }

  void removeLease() {
    leases--;
    write();
  }

  /** An entry of this term is applied at this time. Noted only while there are leases. */
  void term(long entryTerm, long now) {
    if (leases > 0 && entryTerm != term) {
      term = entryTerm;
      termTs = now;
      write();
    }
  }

  /** The time of the leader's first command; 0 if no lease is older than that. */
  long termTs() {
    return termTs;
  }

  /** A transaction of two phases has committed. */
  void phaseTwo(long commitTs) {
    lastPhaseTwo = commitTs;
    write();
  }

  /** When {@link Holdings} were last changed; 0: there are none. */
  long holdingsTs() {
    return holdingsTs;
  }

  void holdingsTs(long ts) {
    holdingsTs = ts;
    write();
  }

  Ceiling ceiling() {
    return ceiling;
  }

  void ceiling(Ceiling next) {
    if (!next.equals(ceiling)) {
      ceiling = next;
      write();
    }
  }

  void nextDue(long ts) {
    if (ts != nextDue) {
      nextDue = ts;
      write();
    }
  }

  /** {@link #prepared()} of a stored record. */
  static int prepared(byte[] record) {
    return ByteBuffer.wrap(record).getInt(Integer.BYTES);
  }

  /** When a transaction of two phases has last committed, from a stored record; 0: never. */
  static long lastPhaseTwo(byte[] record) {
    return record.length == FIRST_BYTES ? 0 : ByteBuffer.wrap(record).getLong(FIRST_BYTES + 4);
  }

  /** {@link #holdingsTs()} of a stored record. */
  static long holdingsTs(byte[] record) {
    return record.length <= SECOND_BYTES ? 0 : ByteBuffer.wrap(record).getLong(SECOND_BYTES);
  }

  /** The term whose first command has begun the grace of the leases; 0 without leases. */
  static long term(byte[] record) {
    return record.length <= THIRD_BYTES
        ? 0
        : ByteBuffer.wrap(record).getLong(THIRD_BYTES + Integer.BYTES);
  }

  /** {@link #ceiling()} of a stored record. */
  static Ceiling ceiling(byte[] record) {
    if (record.length <= FOURTH_BYTES) {
      return Ceiling.NONE;
    }
    ByteBuffer bytes = ByteBuffer.wrap(record).position(FOURTH_BYTES);
    return new Ceiling(bytes.getLong(), bytes.getLong());
  }

  /** Whether a stored record has the field for {@link #leases()}. */
  static boolean countsLeases(byte[] record) {
    return record.length > THIRD_BYTES;
  }

  /** {@link #nextDue()} of a stored record. */
  static long nextDue(byte[] record) {
    return ByteBuffer.wrap(record).getLong(2 * Integer.BYTES);
  }

  private void write() {
    boolean isFourth = ceiling.ts() == 0;
    boolean isThird = isFourth && leases == 0;
    boolean isSecond = isThird && holdingsTs == 0;
    boolean isFirst = isSecond && unsettled == 0 && lastPhaseTwo == 0;
    ByteBuffer bytes =
        ByteBuffer.allocate(FOURTH_BYTES + 2 * Long.BYTES)
            .putInt(sessions)
            .putInt(prepared)
            .putLong(nextDue)
            .putInt(uploads);
    if (!isFirst) {
      bytes.putInt(unsettled).putLong(lastPhaseTwo);
    }
    if (!isSecond) {
      bytes.putLong(holdingsTs);
    }
    if (!isThird) { // what the last lease has left is known only until the end of its batch
      bytes.putInt(leases).putLong(leases == 0 ? 0 : term).putLong(leases == 0 ? 0 : termTs);
    }
    if (!isFourth) {
      bytes.putLong(ceiling.ts()).putLong(ceiling.term());
    }
    batch.putRecord(RecordKeys.totals(), Arrays.copyOf(bytes.array(), bytes.position()));
  }
}
