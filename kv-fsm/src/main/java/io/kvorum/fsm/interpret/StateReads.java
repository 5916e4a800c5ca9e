// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.LeaseState;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.SessionState;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of sessions and transactions, as far as a replica has applied the log. A caller
 * that wants an answer that holds for the group confirms first that the replica has caught up. Any
 * thread.
 */
public final class StateReads {

  private StateReads() {}

  /**
   * The answer that a request of a session would get if it were sent again.
   *
   * @return {@link Outcome.Duplicate} with its outcome; {@link Outcome.SessionUnknown} or {@link
   *     Outcome.SequenceForgotten} when that is not remembered; null when the request was not
   *     carried out so far, and still can be
   */
  public static @Nullable Outcome outcomeOf(StoreReader store, long session, long sequence) {
    // In this order: a sequence that was not carried out when the first record is read is not below
    // the floor then.
    byte[] outcomes = store.getRecord(OutcomeTable.keyOf(session, sequence));
    byte[] record = store.getRecord(RecordKeys.session(session));
    SessionState state = record == null ? null : SessionState.decode(record);
    if (state == null || state.expireAt() <= store.lastCommitTs()) {
      return new Outcome.SessionUnknown();
    }
    return sequence < state.floor()
        ? new Outcome.SequenceForgotten(state.floor())
        : OutcomeTable.read(outcomes).get(sequence);
  }

  /**
   * When a session or a lock may expire next, or something finished may be forgotten: an entry of
   * that time or later sees to it. {@link Long#MAX_VALUE}: never.
   */
  public static long nextDue(StoreReader store) {
    byte[] totals = store.getRecord(RecordKeys.totals());
    return totals == null ? Long.MAX_VALUE : Totals.nextDue(totals);
  }

  /** How many entries it takes to handle the records that are due at a time, up to a limit. */
  public static int entriesDue(StoreReader store, long now, int limit) {
    long next = nextDue(store);
    if (next > now) {
      return 0;
    }
    KeyRange due = KeyRange.of(RecordKeys.dueFrom(next), RecordKeys.dueAfter(now));
    int records = store.scanRecords(due, limit * DueRecords.AT_ONCE).size();
    return 1 + Math.max(0, records - 1) / DueRecords.AT_ONCE; // a cancelled record takes one too
  }

  /**
   * Whether an entry that repeats the watermark in force may find large values that no read can see
   * any more.
   */
  public static boolean isSweepDue(StoreReader store) {
    return !isSweptTo(store, store.minRetainedTs());
  }

  /** Whether the large values are gone that no read at or above a timestamp can see. */
  public static boolean isSweptTo(StoreReader store, long ts) {
    if (ts == 0) {
      return true;
    }
    byte[] sweep = store.getRecord(RecordKeys.sweep());
    return LargeSweep.done(sweep) >= ts
        || (!LargeSweep.isUnderWay(sweep)
            && store.scanRecords(RecordKeys.all(RecordKeys.LARGE_VERSION), 1).isEmpty());
  }

  /**
   * Opens the record of a finished upload, with its chunks behind it, all from one point in time.
   *
   * @param upload {@link io.kvorum.api.LargeReference#id}
   */
  public static RecordCursor openUpload(StoreReader store, long upload) {
    return store.openRecords(UploadKeys.CHUNKS.all(upload));
  }

  /**
   * The transactions of two phases, from one point in time.
   *
   * @param prepared how many have not ended
   * @param lastCommitTs of the transaction that has committed last; 0: none has
   * @param holdingsTs changes with the {@link #held holdings}; 0: there are none
   */
  public record TwoPhases(int prepared, long lastCommitTs, long holdingsTs) {

    /** The key of the state record that holds these figures. */
    public static byte[] key() {
      return RecordKeys.totals();
    }

    /** From the value of that record. */
    public static TwoPhases of(byte[] totals) {
      return new TwoPhases(
          Totals.prepared(totals), Totals.lastPhaseTwo(totals), Totals.holdingsTs(totals));
    }

    /** Whether an earlier state, at this timestamp, lacks no part of a decided transaction. */
    public boolean areSettledAt(long ts) {
      return prepared == 0 && lastCommitTs <= ts;
    }
  }

  /** The ceiling of closed timestamps; at 0 if there is none. */
  public static Ceiling ceiling(StoreReader store) {
    byte[] totals = store.getRecord(RecordKeys.totals());
    return totals == null ? Ceiling.NONE : Totals.ceiling(totals);
  }

  /** No lease ends by itself before this timestamp. Reads all leases. */
  public static long nextLeaseEnd(StoreReader store) {
    long first = Long.MAX_VALUE;
    try (RecordCursor leases = store.openRecords(RecordKeys.all(RecordKeys.LEASE))) {
      while (leases.next()) {
        LeaseState lease = LeaseState.decode(leases.value());
        first = Math.min(first, Math.max(lease.expireAt(), lease.dueTs()));
      }
    }
    return first;
  }

  /** For each entry that a lease keeps in a range: the owner that the lease has named. */
  public static Map<UUID, String> leaseOwners(StoreReader store, KeyRange keys) {
    Map<UUID, String> ofLeases = new HashMap<>();
    Map<UUID, String> ofEntries = new HashMap<>();
    try (RecordCursor records = store.openRecords(Attachment.records(keys))) {
      while (records.next()) {
        Attachment kept = Attachment.decode(new KeyValue(records.key(), records.value()));
        ofEntries.put(kept.entry(), ofLeases.computeIfAbsent(kept.lease(), id -> owner(store, id)));
      }
    }
    return ofEntries;
  }

  /* Empty if the lease has ended meanwhile. */
  private static String owner(StoreReader store, UUID lease) {
    byte[] record = store.getRecord(RecordKeys.lease(lease));
    return record == null ? "" : LeaseState.decode(record).owner();
  }

  /** Whether the store has leases and has lost their count, as when release 0.2 has written it. */
  public static boolean hasUncountedLeases(StoreReader store) {
    byte[] totals = store.getRecord(RecordKeys.totals());
    return (totals == null || !Totals.countsLeases(totals))
        && !store.scanRecords(RecordKeys.all(RecordKeys.LEASE), 1).isEmpty();
  }

  /** The state of the two-phase transactions. */
  public static TwoPhases twoPhases(StoreReader store) {
    byte[] totals = store.getRecord(RecordKeys.totals());
    return totals == null ? new TwoPhases(0, 0, 0) : TwoPhases.of(totals);
  }

  /**
   * The group's holdings in a sharded store.
   *
   * @param stamp {@link TwoPhases#holdingsTs} of the same point in time
   * @param holdings empty: the group is not part of such a store
   */
  public record Held(long stamp, Optional<Holdings> holdings) {}

  /** The group's current holdings. */
  public static Held held(StoreReader store) {
    long stamp = 0;
    Optional<Holdings> holdings = Optional.empty();
    // One read: between two reads the holdings may change, or another replica may answer.
    try (RecordCursor records = store.openRecords(RecordKeys.totalsToHoldings())) {
      while (records.next()) {
        if (Arrays.equals(records.key(), RecordKeys.totals())) {
          stamp = Totals.holdingsTs(records.value());
        } else if (Arrays.equals(records.key(), RecordKeys.holdings())) {
          holdings = Optional.of(Holdings.decode(records.value()));
        }
      }
    }
    return new Held(stamp, holdings);
  }

  /** The prepared transactions that write keys of the range. */
  public static Set<TransactionId> writersIn(StoreReader store, KeyRange range) {
    Set<TransactionId> found = new LinkedHashSet<>();
    if (range.isEmpty()) {
      return found;
    }
    Locks.forEach(
        store::scanRecords,
        RecordKeys.locks(RecordKeys.WRITE_LOCK, range),
        lock -> found.add(RecordKeys.holder(lock.value(), 0)));
    return found;
  }

  /** The prepared transactions, which are those that hold a lock. */
  public static Set<TransactionId> prepared(StoreReader store) {
    Set<TransactionId> found = new LinkedHashSet<>();
    for (byte space : new byte[] {RecordKeys.WRITE_LOCK, RecordKeys.READ_LOCK}) {
      Locks.forEach(
          store::scanRecords,
          RecordKeys.all(space),
          lock -> {
            for (int i = 0; i < RecordKeys.holders(lock.value()); i++) {
              found.add(RecordKeys.holder(lock.value(), i));
            }
          });
    }
    Locks.forEach(
        store::scanRecords,
        RecordKeys.all(RecordKeys.RANGE_LOCK),
        lock -> found.add(RecordKeys.holderOfRangeLock(lock.key())));
    return found;
  }

  /**
   * Up to the given number of transactions that this group decides, and whose participants may not
   * know the decision.
   */
  public static List<TransactionId> unsettled(StoreReader store, int limit) {
    return store.scanRecords(RecordKeys.all(RecordKeys.UNSETTLED), limit).stream()
        .map(record -> RecordKeys.transactionOf(record.key()))
        .toList();
  }

  /**
   * The catalog of routes.
   *
   * @param version 1 or more
   */
  public record Routes(long version, byte[] content) {}

  /** The catalog of routes; empty while there is none. */
  public static Optional<Routes> routes(StoreReader store) {
    return catalog(store, RecordKeys.routes());
  }

  /** The catalog of placement; empty while there is none. */
  public static Optional<Routes> placement(StoreReader store) {
    return catalog(store, RecordKeys.placement());
  }

  private static Optional<Routes> catalog(StoreReader store, byte[] key) {
    return Optional.ofNullable(store.getRecord(key))
        .map(record ->
            new Routes(
                ByteBuffer.wrap(record).getLong(),
                Arrays.copyOfRange(record, Long.BYTES, record.length)));
  }

  /** The state of a two-phase transaction; empty if it is unknown or forgotten. */
  public static Optional<TransactionState> transaction(StoreReader store, TransactionId id) {
    return Optional.ofNullable(store.getRecord(RecordKeys.transaction(id)))
        .map(TransactionState::decode);
  }
}
