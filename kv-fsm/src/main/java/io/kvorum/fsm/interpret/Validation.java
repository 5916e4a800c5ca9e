// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks whether a request may take effect now: conflicts, locks and reservations. */
final class Validation {

  private final RaftBatch batch;
  private final Totals totals;
  private final Locks locks;
  private final Transactions transactions;
  private final Reservations reservations;

  Validation(
      RaftBatch batch,
      Totals totals,
      Locks locks,
      Transactions transactions,
      Reservations reservations) {
    this.batch = batch;
    this.totals = totals;
    this.locks = locks;
    this.transactions = transactions;
    this.reservations = reservations;
  }

  /** The refusal of writes that check nothing but locks; null: they may happen. */
  @Nullable Outcome ofWrites(List<Mutation> mutations, long now) {
    Outcome refusal = null;
    if (totals.prepared() > 0) {
      refusal = conflict(mutations, List.of(), now, now); // a bad key has no lock
      refusal = refusal == null ? lockOnWrites(mutations, now) : refusal;
    }
    if (refusal instanceof Outcome.Locked locked) {
      waits(KeyRange.only(locked.key()), locked, now);
    } else if (refusal == null) {
      reservations.passed(mutations);
    }
    return refusal;
  }

  /** The refusal of writes whose keys must have no version above a timestamp; null: none has. */
  @Nullable Outcome ofChanges(List<Mutation> mutations, long since, long now) {
    InterpreterLimits.between(since, 1, now - 1, "unchangedSince");
    return since < batch.minRetainedTs()
        ? new Outcome.StartTooOld(batch.minRetainedTs())
        : conflict(mutations, List.of(), since, now);
  }

  /** Whether a prepared transaction keeps out the write of this valid key, which then waits. */
  boolean isLocked(byte[] key, long now) {
    if (totals.prepared() > 0
        && transactions.lockMet(() -> locks.onWrite(key), now) instanceof Outcome.Locked locked) {
      waits(KeyRange.only(key), locked, now);
      return true;
    }
    reservations.passed(KeyRange.only(key));
    return false;
  }

  /* Behind a lock that is stuck, a reservation would only keep other requests from further keys. */
  private void waits(KeyRange keys, Outcome.Locked locked, long now) {
    if (!transactions.isStuck(locked.holder(), now)) {
      reservations.reserve(keys);
    }
  }

  /** The refusal of a write to any key of the range; null: the write may happen. */
  @Nullable Outcome ofWriteRange(KeyRange range, long now) {
    return transactions.lockMet(() -> locks.onWriteRange(range), now);
  }

  /** The refusal of a prefix delete; null: the delete may happen. */
  @Nullable Outcome ofDeletePrefix(byte[] prefix, byte @Nullable [] excluded, long now) {
    for (KeyRange range : Ranges.ofPrefix(prefix, excluded)) {
      if (totals.prepared() > 0 && ofWriteRange(range, now) instanceof Outcome.Locked locked) {
        waits(KeyRange.prefix(prefix), locked, now);
        return locked;
      }
    }
    reservations.passed(KeyRange.prefix(prefix));
    return null;
  }

  /**
   * The refusal of a transaction that would take effect now; null: everything it has read is as it
   * was at its start, and will stay so for as long as it takes.
   *
   * @param takesLocks whether the transaction is to stay prepared; if not, it commits with this
   *     request
   */
  @Nullable Outcome ofTransaction(TransactionRequest transaction, boolean takesLocks, long now) {
    boolean takesMany =
        transaction.readRanges().size() > InterpreterLimits.READ_RANGES
            && FeatureLevel.of(batch) >= Request.MANY_RANGES_LEVEL;
    InterpreterLimits.check(
        transaction,
        takesMany ? InterpreterLimits.MANY_READ_RANGES : InterpreterLimits.READ_RANGES);
    long startTs = transaction.startTs();
    if (startTs >= now) {
      throw new InvalidArgumentException(
          "startTs is "
              + startTs
              + ", time has only come to "
              + (now - 1)
              + "; a transaction starts at a timestamp that could be read");
    }
    if (startTs < batch.minRetainedTs()) {
      return new Outcome.StartTooOld(batch.minRetainedTs());
    }
    Outcome refusal = conflict(transaction, now);
    if (refusal != null) {
      batch.advanceTo(now); // or the next start would find expired values alive
    } else if (totals.prepared() > 0) {
      refusal = lockOn(transaction, now);
    }
    Outcome reserved = reservations.meet(transaction, takesLocks);
    refusal = reserved == null ? refusal : reserved;
    if (refusal == null && !takesLocks) {
      reservations.end(transaction.priority().since());
    } else {
      reservations.reserve(transaction, refusal, now);
    }
    return refusal;
  }

  /**
   * For how long, at least, no value that a transaction has read expires. The transaction has just
   * passed every check. The result is half of the remaining time or more.
   */
  long lifeMillis(TransactionRequest transaction, long now) {
    long millis = InterpreterLimits.LIFE_MILLIS;
    while (millis > 0 && isOver(transaction, now, LogTime.after(now, millis))) {
      millis /= 2;
    }
    return millis;
  }

  /* A single key needs no walk. It may be an assumed write, whose version is above the start. */
  private boolean isOver(TransactionRequest transaction, long now, long then) {
    for (byte[] key : transaction.readKeys()) {
      long expireAt = batch.expiryAt(key, now);
      if (expireAt != 0 && expireAt <= then) {
        return true;
      }
    }
    return transaction.readRanges().stream()
        .anyMatch(range -> changed(range, transaction.startTs(), then) != null);
  }

  private byte @Nullable [] changed(KeyRange range, long startTs, long now) {
    boolean counts = FeatureLevel.of(batch) < Request.UNCOUNTED_RANGES_LEVEL;
    return batch.firstKeyChanged(
        range, startTs, now, counts ? InterpreterLimits.RANGE_KEYS : Integer.MAX_VALUE);
  }

  private @Nullable Outcome conflict(TransactionRequest transaction, long now) {
    long startTs = transaction.startTs();
    Outcome conflict =
        transaction.assumed().isEmpty()
            ? conflict(transaction.mutations(), transaction.readKeys(), startTs, now)
            : outcome(AssumedWrites.firstConflict(batch, transaction, now));
    if (conflict != null) {
      return conflict;
    }
    for (KeyRange range : transaction.readRanges()) {
      byte[] changed = changed(range, startTs, now);
      if (changed != null) {
        return new Outcome.Conflict(ConflictKind.READ, changed);
      }
    }
    return null;
  }

  private @Nullable Outcome conflict(
      List<Mutation> mutations, List<byte[]> readKeys, long startTs, long now) {
    return outcome(batch.firstConflict(mutations, readKeys, startTs, now));
  }

  private static @Nullable Outcome outcome(RaftBatch.@Nullable Conflict first) {
    return first == null ? null : new Outcome.Conflict(first.kind(), first.key());
  }

  private @Nullable Outcome lockOn(TransactionRequest transaction, long now) {
    Outcome locked = lockOnWrites(transaction.mutations(), now);
    locked = locked == null ? lockOnWrites(Updates.asWrites(transaction.updates()), now) : locked;
    if (locked != null) {
      return locked;
    }
    for (byte[] key : transaction.readKeys()) {
      locked = transactions.lockMet(() -> locks.onRead(key), now);
      if (locked != null) {
        return locked;
      }
    }
    for (KeyRange range : transaction.readRanges()) {
      locked = transactions.lockMet(() -> locks.onReadRange(range), now);
      if (locked != null) {
        return locked;
      }
    }
    return null;
  }

  private @Nullable Outcome lockOnWrites(List<Mutation> mutations, long now) {
    for (Mutation mutation : mutations) {
      Outcome locked = transactions.lockMet(() -> locks.onWrite(mutation.key()), now);
      if (locked != null) {
        return locked;
      }
    }
    return null;
  }
}
