// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.TransactionRequest;
import org.jspecify.annotations.Nullable;

/**
 * The limits of a request. They are part of the log's semantics: every replica must refuse the same
 * requests, so they are no options.
 */
public final class InterpreterLimits {

  /** Most mutations, updates and read keys of one transaction, together. */
  public static final int TRANSACTION_KEYS = 65_536;

  /** Most bytes of keys, values and bounds of one transaction. */
  public static final long TRANSACTION_BYTES = 32L << 20;

  /** Most updates of one write: its session remembers their numbers. */
  public static final int WRITE_UPDATES = 1_024;

  /** The longest value that the outcome of an update holds: its session remembers that, too. */
  public static final int FOUND_BYTES = 256;

  /** Most ranges that one transaction has read. */
  public static final int READ_RANGES = 64;

  /** The same from {@link io.kvorum.fsm.wire.Request#MANY_RANGES_LEVEL} on. */
  public static final int MANY_READ_RANGES = 1_024;

  /**
   * Most keys that were visible in one range that a transaction has read; see {@link
   * io.kvorum.fsm.wire.Request#UNCOUNTED_RANGES_LEVEL}.
   */
  public static final int RANGE_KEYS = 100_000;

  /** Longest time for which a prepared transaction may hold its locks, if it expires at all. */
  public static final long LOCK_MILLIS = 10 * 60_000L;

  /** How far ahead a prepared transaction checks whether a value that it has read expires. */
  public static final long LIFE_MILLIS = 16_000;

  /** A transaction of two phases that began longer ago cannot be prepared any more. */
  public static final long TRANSACTION_AGE_MILLIS = 10 * 60_000L;

  /**
   * How long a finished transaction is remembered: longer than the greatest age of a prepared
   * transaction.
   */
  public static final long FINISHED_MILLIS = 2 * TRANSACTION_AGE_MILLIS;

  /** Most transactions that are prepared at the same time. */
  public static final int PREPARED_TRANSACTIONS = 1_024;

  /** How long a reservation lasts after the request that has made or renewed it. */
  public static final long RESERVATION_MILLIS = 1_000;

  /** The longest reservation, for a slow body: half of the default timeout of those who wait. */
  public static final long MAX_RESERVATION_MILLIS = 5_000;

  /** A lock that is older waits for a group or node that is away: nothing is reserved behind it. */
  public static final long STUCK_MILLIS = 2_000;

  /** Most reservations of a group. */
  public static final int RESERVATIONS = 64;

  /** Most keys and ranges of one reservation. */
  public static final int RESERVED_RANGES = 32;

  /**
   * A longer key is reserved together with all keys that begin with the same bytes, up to this
   * length.
   */
  public static final int RESERVED_KEY_BYTES = 128;

  /** Most bytes of the catalog of routes. */
  public static final int ROUTES_BYTES = 1 << 20;

  /** Most sessions that are open at the same time. */
  public static final int SESSIONS = 4_096;

  /**
   * How far a sequence may be above the lowest unacknowledged sequence: the window of remembered
   * outcomes.
   */
  public static final int SESSION_WINDOW = 8_192;

  /** Shortest time to live of a session. */
  public static final long MIN_SESSION_MILLIS = 1_000;

  /** Longest time to live of a session. */
  public static final long MAX_SESSION_MILLIS = 24 * 3_600_000L;

  /** Most leases that are open at the same time. */
  public static final int LEASES = 65_536;

  /** Most keys of one lease: twice what a client holds, so that late releases find room. */
  public static final int LEASE_KEYS = 20_000;

  /** Longest time to live of a lease. */
  public static final long MAX_LEASE_MILLIS = 3_600_000;

  /** After an election each lease lives this long at least, or for its time to live. */
  public static final long LEASE_GRACE_MILLIS = 10_000;

  /** Most bytes of one chunk of an upload. */
  public static final int CHUNK_BYTES = 256 * 1024;

  /** Most uploads that are open at the same time. */
  public static final int UPLOADS = 1_024;

  /** Most bytes of a staged request: above the longest command that any settings allow. */
  public static final int STAGED_BYTES = 258 << 20;

  /** Shortest time without progress after which an upload is given up. */
  public static final long MIN_UPLOAD_MILLIS = 1_000;

  /** Longest time without progress after which an upload is given up. */
  public static final long MAX_UPLOAD_MILLIS = 24 * 3_600_000L;

  private InterpreterLimits() {}

  /**
   * Checks the size of a transaction; its keys and values are checked by the store.
   *
   * @throws InvalidArgumentException naming the limit
   */
  public static void check(TransactionRequest transaction) {
    check(transaction, READ_RANGES);
  }

  static void check(TransactionRequest transaction, int mostRanges) {
    long keys =
        (long) transaction.mutations().size()
            + transaction.readKeys().size()
            + transaction.updates().size();
    atMost(keys, TRANSACTION_KEYS, "mutations and read keys");
    atMost(transaction.readRanges().size(), mostRanges, "read ranges");
    long bytes = 0;
    for (Mutation mutation : transaction.mutations()) {
      bytes += mutation.key().length;
      bytes += mutation instanceof Mutation.Put put ? put.value().length : 0;
    }
    for (Update update : transaction.updates()) {
      if (!update.kind().isNumeric()) {
        throw new InvalidArgumentException(
            "a transaction carries updates of numbers only; it decides " + update + " by reading");
      }
      bytes += update.key().length + Long.BYTES;
    }
    for (byte[] key : transaction.readKeys()) {
      bytes += key.length;
    }
    for (KeyRange range : transaction.readRanges()) {
      bytes += bound(range.start()) + bound(range.end());
    }
    atMost(bytes, TRANSACTION_BYTES, "bytes of keys and values");
  }

  /** The end of a range may be the first key after the longest. */
  private static int bound(byte @Nullable [] bound) {
    int length = bound == null ? 0 : bound.length;
    if (length > MvccStore.MAX_KEY_BYTES + 1) {
      throw new InvalidArgumentException(
          "the bound of a read range has "
              + length
              + " bytes, the limit is "
              + (MvccStore.MAX_KEY_BYTES + 1));
    }
    return length;
  }

  private static void atMost(long found, long limit, String what) {
    if (found > limit) {
      throw new InvalidArgumentException(
          "the transaction has " + found + " " + what + ", the limit is " + limit);
    }
  }

  static void between(long value, long min, long max, String what) {
    if (value < min || value > max) {
      throw new InvalidArgumentException(
          what + " is " + value + ", allowed are " + min + " to " + max);
    }
  }
}
