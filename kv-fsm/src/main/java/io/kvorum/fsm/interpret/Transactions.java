// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionState;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of two phases: the state of each, and how they end. A prepared transaction that
 * has expired is aborted by the first code that meets it: a request that names it, a request that
 * meets one of its locks, or {@link DueRecords}.
 */
final class Transactions {

  private static final byte[] NOTHING = {};

  private final RaftBatch batch;
  private final Totals totals;
  private final Locks locks;
  private final DueRecords due;
  private final SharedUploads shared;
  private final Reservations reservations;

  Transactions(
      RaftBatch batch,
      Totals totals,
      Locks locks,
      DueRecords due,
      SharedUploads shared,
      Reservations reservations) {
    this.batch = batch;
    this.totals = totals;
    this.locks = locks;
    this.due = due;
    this.shared = shared;
    this.reservations = reservations;
  }

  // ---- requests ------------------------------------------------------------------------------

  /**
   * The outcome of a prepare that follows from the transaction's existing state; null for a new
   * transaction.
   */
  @Nullable Outcome known(Request.Prepare prepare, long now) {
    TransactionState state = stateAt(prepare.id(), now);
    if (state instanceof TransactionState.Prepared prepared) {
      // Only the results of updates are kept, so a prepare with updates cannot be compared.
      return !prepare.transaction().updates().isEmpty() || prepared.prepare().equals(prepare)
          ? new Outcome.Prepared(prepared.preparedTs(), prepared.lifeMillis())
          : new Outcome.Invalid(
              "transaction " + prepare.id() + " is prepared already, with another content");
    }
    return state == null ? null : finished(state);
  }

  /**
   * Takes the locks of a transaction that has passed every check, or decides it at once.
   *
   * @param lifeMillis as {@link Outcome.Prepared} says
   */
  Outcome prepare(Request.Prepare prepare, long lifeMillis, long now) {
    if (prepare.decides() && now >= prepare.decideBefore()) {
      return abort(prepare.id(), now);
    }
    if (!prepare.participants().isEmpty()) {
      if (totals.unsettled() >= InterpreterLimits.PREPARED_TRANSACTIONS) {
        return PreparedLimit.ofUnsettled(totals.unsettled());
      }
      batch.putRecord(RecordKeys.unsettled(prepare.id()), NOTHING);
      totals.addUnsettled(1);
    }
    shared.keep(prepare.transaction());
    if (prepare.decides()) {
      write(prepare, now);
      remember(prepare.id(), new TransactionState.Ended(true, now, prepare.participants()));
      return new Outcome.Committed(now);
    }
    long expireAt = prepare.lockMillis() == 0 ? 0 : LogTime.after(now, prepare.lockMillis());
    locks.lock(prepare);
    put(prepare.id(), new TransactionState.Prepared(now, expireAt, lifeMillis, prepare));
    totals.addPrepared(1);
    if (expireAt != 0) {
      due.add(expireAt, RecordKeys.transaction(prepare.id()));
    }
    batch.advanceTo(now);
    return new Outcome.Prepared(now, lifeMillis);
  }

  Outcome commit(TransactionId id, long now) {
    TransactionState state = stateAt(id, now);
    if (state == null) {
      return new Outcome.NotPrepared();
    }
    if (!(state instanceof TransactionState.Prepared prepared)) {
      return finished(state);
    }
    // Its locks have kept everything as it was when it was prepared, so no conflict is possible.
    write(prepared.prepare(), now);
    reservations.end(prepared.prepare().transaction().priority().since());
    finish(prepared, true, now);
    return new Outcome.Committed(now);
  }

  private void write(Request.Prepare prepare, long now) {
    shared.write(prepare.transaction(), now);
    batch.advanceTo(now);
    if (FeatureLevel.of(batch) >= Request.GROUPS_LEVEL) {
      totals.phaseTwo(now);
    }
  }

  Outcome decide(Request.Decide decide, long now) {
    return now < decide.before() ? commit(decide.id(), now) : abort(decide.id(), now);
  }

  Outcome abort(TransactionId id, long now) {
    if (Priority.isReservation(id)) {
      reservations.end(id.low());
    }
    TransactionState state = stateAt(id, now);
    if (state instanceof TransactionState.Prepared prepared) {
      finish(prepared, false, now);
    } else if (state == null) {
      remember(id, new TransactionState.Ended(false, now, List.of()));
    } else {
      return finished(state);
    }
    batch.advanceTo(now);
    return new Outcome.Aborted(now);
  }

  /**
   * From now on the ends of the transactions are remembered for as long as those of any other
   * transaction.
   */
  Outcome settled(List<TransactionId> ids, long now) {
    for (TransactionId id : ids) {
      if (stateAt(id, now) instanceof TransactionState.Ended ended
          && !ended.participants().isEmpty()) {
        forgetUnsettled(id);
        remember(id, new TransactionState.Ended(ended.isCommitted(), ended.ts(), List.of()));
      }
    }
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  // ---- locks that are met --------------------------------------------------------------------

  /** The first lock that is met and whose holder may still commit; null when there is none. */
  @Nullable Outcome lockMet(Supplier<Locks.@Nullable Met> meet, long now) {
    int prepared = totals.prepared();
    for (Locks.Met met = meet.get(); met != null; met = meet.get()) {
      if (stateAt(met.holder(), now) instanceof TransactionState.Prepared) {
        return new Outcome.Locked(met.key(), met.holder());
      }
      if (totals.prepared() != --prepared) { // it must have ended here, and given its locks back
        throw new StoreCorruptException(
            "stored data is damaged: a key is locked by transaction "
                + met.holder()
                + ", but there is no record of that transaction being prepared",
            null);
      }
    }
    return null;
  }

  /** Whether the holder of a lock that was just met has been prepared for too long. */
  boolean isStuck(TransactionId holder, long now) {
    return stateAt(holder, now) instanceof TransactionState.Prepared prepared
        && LogTime.after(prepared.preparedTs(), InterpreterLimits.STUCK_MILLIS) <= now;
  }

  // ---- time ----------------------------------------------------------------------------------

  /** Ends or forgets a transaction that is due. */
  void due(TransactionId id, long now) {
    stateAt(id, now);
  }

  /**
   * The state of a transaction. Time has its effect here: a transaction that has expired is
   * aborted, as of its expiry, and a transaction that was finished long ago is forgotten.
   */
  private @Nullable TransactionState stateAt(TransactionId id, long now) {
    byte[] record = batch.getRecord(RecordKeys.transaction(id));
    if (record == null) {
      return null;
    }
    TransactionState state = TransactionState.decode(record);
    if (state instanceof TransactionState.Prepared prepared && prepared.isExpiredAt(now)) {
      state = finish(prepared, false, prepared.expireAt());
    }
    if (state instanceof TransactionState.Ended ended
        && ended.participants().isEmpty()
        && forgetAt(ended) <= now) {
      batch.deleteRecord(RecordKeys.transaction(id));
      return null;
    }
    return state;
  }

  private TransactionState finish(TransactionState.Prepared prepared, boolean commits, long ts) {
    Request.Prepare prepare = prepared.prepare();
    locks.unlock(prepare);
    if (!commits) {
      shared.giveUp(prepare.transaction());
    }
    totals.addPrepared(-1);
    boolean isOfSeveral = !prepare.participants().isEmpty();
    if (isOfSeveral && !commits) {
      forgetUnsettled(prepare.id());
    }
    TransactionState.Ended end =
        new TransactionState.Ended(commits, ts, commits ? prepare.participants() : List.of());
    remember(prepare.id(), end);
    return end;
  }

  private void forgetUnsettled(TransactionId id) {
    batch.deleteRecord(RecordKeys.unsettled(id));
    totals.addUnsettled(-1);
  }

  /*
   * A committed transaction is remembered until its participants know of the commit, however long
   * that takes. A participant that finds nothing knows that the transaction was aborted.
   */
  private void remember(TransactionId id, TransactionState.Ended end) {
    put(id, end);
    if (end.participants().isEmpty()) {
      due.add(forgetAt(end), RecordKeys.transaction(id));
    }
  }

  private static long forgetAt(TransactionState.Ended end) {
    return LogTime.after(end.ts(), InterpreterLimits.FINISHED_MILLIS);
  }

  private void put(TransactionId id, TransactionState state) {
    batch.putRecord(RecordKeys.transaction(id), TransactionState.encode(state));
  }

  private static Outcome finished(TransactionState state) {
    return state instanceof TransactionState.Ended ended && ended.isCommitted()
        ? new Outcome.AlreadyCommitted(ended.ts())
        : new Outcome.AlreadyAborted();
  }
}
