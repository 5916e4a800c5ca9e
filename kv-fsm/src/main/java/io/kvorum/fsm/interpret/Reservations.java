// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Locks do not queue: a request that meets a lock is refused, and is sent
 * again. So a stream of other requests could pass it for ever. A reservation is its place in the
 * queue. All reservations share one record, because they are few and short-lived: a batch reads it
 * once, and no scan walks over deleted reservations. They go by the clock hints, because the time
 * of the log stands still after a clock was set back.
 */

/**
 * Keeps keys for the requests that wait for them. The package specifies how. A reservation only
 * refuses requests, so no result depends on it.
 */
final class Reservations {

  /** The age of a waiting write that is no transaction: older than all transactions. */
  private static final long PLAIN = 0;

  /** In the record, marks the count of a reservation that has a duration of its own. */
  private static final int HAS_DURATION = 0x80;

  private static final Comparator<Reservation> OLDEST_FIRST =
      Comparator.comparingLong(Reservation::since);

  private final RaftBatch batch;
  private final Totals totals;
  private @Nullable List<Reservation> known; // the oldest first
  private long hint;

  /**
   * @param madeAt the clock hint of the entry that has asked for it last
   * @param millis how long it lasts from then on
   */
  private record Reservation(long since, long madeAt, long millis, List<ReservedRange> wanted) {}

  Reservations(RaftBatch batch, Totals totals) {
    this.batch = batch;
    this.totals = totals;
  }

  /** An entry begins. */
  void at(long clockHint) {
    hint = clockHint;
  }

  // ---- transactions --------------------------------------------------------------------------

  /**
   * The refusal of a transaction by an older reservation; null if it meets none.
   *
   * @param takesLocks whether the transaction is to stay prepared
   */
  Outcome.@Nullable Locked meet(TransactionRequest transaction, boolean takesLocks) {
    drop(this::hasEnded);
    long since = transaction.priority().since();
    List<Reservation> older =
        all().isEmpty()
            ? List.of()
            : all().stream()
                .filter(
                    one -> one.since() == PLAIN ? takesLocks : since == 0 || one.since() < since)
                .toList();
    if (older.isEmpty()) {
      return null;
    }
    NavigableSet<byte[]> written = sorted(writtenKeys(transaction));
    NavigableSet<byte[]> read = sorted(transaction.readKeys().stream());
    for (Reservation one : older) {
      for (ReservedRange wanted : one.wanted()) {
        byte[] key = firstKeyIn(wanted.keys(), written);
        if (key == null && takesLocks && wanted.isWritten()) {
          key = firstKeyIn(wanted.keys(), read);
          key = key == null ? firstOverlap(wanted.keys(), transaction.readRanges()) : key;
        }
        if (key != null) {
          return new Outcome.Locked(key, Priority.reservationOf(one.since()));
        }
      }
    }
    return null;
  }

  /**
   * Makes or renews the reservation of a transaction, if it asks for one.
   *
   * @param refusal of this request; null if there is none
   */
  void reserve(TransactionRequest transaction, @Nullable Outcome refusal, long now) {
    if (!transaction.priority().reserves()) {
      return;
    }
    long since = transaction.priority().since();
    Predicate<Reservation> isOwn = one -> one.since() == since;
    Reservation earlier = all().stream().filter(isOwn).findFirst().orElse(brief(since, List.of()));
    if (FeatureLevel.of(batch) >= Request.FULL_RESERVATION_LEVEL) {
      replace(isOwn, full(transaction, earlier, refusal, now));
    } else if (isShardWithPriorities()) {
      replace(isOwn, partial(transaction, earlier, keyOf(refusal)));
    }
  }

  private Reservation full(
      TransactionRequest transaction, Reservation earlier, @Nullable Outcome refusal, long now) {
    List<ReservedRange> before = earlier.wanted();
    List<ReservedRange> wanted = new ArrayList<>(before);
    wanted.addAll(wantedBy(transaction));
    long millis = earlier.millis();
    if (refusal instanceof Outcome.Conflict conflict) {
      if (!before.isEmpty()
          && before.stream().noneMatch(one -> one.keys().contains(conflict.key()))) {
        wanted.add(ReservedRange.around(conflict.key(), before)); // its keys differ from run to run
      }
      millis = millisAfterConflict(millis, transaction, now);
    }
    return new Reservation(
        earlier.since(),
        hint,
        millis,
        ReservedRange.covering(
            wanted.stream().distinct().toList(), InterpreterLimits.RESERVED_RANGES));
  }

  static long millisAfterConflict(long millis, TransactionRequest run, long now) {
    long runMillis = LogTime.millisOf(now - run.startTs());
    return Math.min(Math.max(millis, 2 * runMillis), InterpreterLimits.MAX_RESERVATION_MILLIS);
  }

  /* Level 3. If there are too many keys, those for which the transaction was refused come first. */
  private Reservation partial(
      TransactionRequest transaction, Reservation earlier, byte @Nullable [] refused) {
    List<ReservedRange> wanted = wantedBy(transaction);
    Stream<ReservedRange> first =
        wanted.stream().filter(one -> refused != null && one.keys().contains(refused));
    Stream<ReservedRange> kept = earlier.wanted().stream().filter(wanted::contains);
    return brief(
        earlier.since(),
        Stream.of(first, kept, wanted.stream())
            .flatMap(some -> some)
            .distinct()
            .limit(InterpreterLimits.RESERVED_RANGES)
            .toList());
  }

  private Reservation brief(long since, List<ReservedRange> wanted) {
    return new Reservation(since, hint, InterpreterLimits.RESERVATION_MILLIS, wanted);
  }

  static List<ReservedRange> wantedBy(TransactionRequest transaction) {
    return Stream.of(
            writtenKeys(transaction).map(key -> ReservedRange.of(KeyRange.only(key), true)),
            transaction.readRanges().stream().map(range -> ReservedRange.of(range, false)),
            transaction.readKeys().stream().map(key -> ReservedRange.of(KeyRange.only(key), false)))
        .flatMap(some -> some)
        .toList();
  }

  private static byte @Nullable [] keyOf(@Nullable Outcome refusal) {
    if (refusal instanceof Outcome.Conflict conflict) {
      return conflict.key();
    }
    return refusal instanceof Outcome.Locked locked ? locked.key() : null;
  }

  /** Ends the reservations that were made by a timestamp: they name keys. */
  void erase(long ts) {
    drop(one -> one.madeAt() <= ts);
  }

  /** A call has committed, or has given up. */
  void end(long since) {
    if (since != PLAIN) {
      drop(one -> one.since() == since);
    }
  }

  // ---- other writes --------------------------------------------------------------------------

  /** A write of these keys has met a lock. */
  void reserve(KeyRange keys) {
    if (isShardWithPriorities()) {
      List<ReservedRange> wanted = List.of(ReservedRange.of(keys, true));
      replace(one -> one.since() == PLAIN && one.wanted().equals(wanted), brief(PLAIN, wanted));
    }
  }

  /** A write of these keys has met no lock. */
  void passed(KeyRange keys) {
    if (mayHavePlain()) {
      KeyRange reserved = ReservedRange.of(keys, true).keys();
      drop(one -> one.since() == PLAIN && one.wanted().get(0).keys().equals(reserved));
    }
  }

  /** A write of the keys of these mutations has met no lock. */
  void passed(List<Mutation> mutations) {
    for (int i = 0; i < mutations.size() && mayHavePlain(); i++) {
      passed(KeyRange.only(mutations.get(i).key()));
    }
  }

  // ---- keys ----------------------------------------------------------------------------------

  static Stream<byte[]> writtenKeys(TransactionRequest transaction) {
    return Stream.concat(
            transaction.mutations().stream(), Updates.asWrites(transaction.updates()).stream())
        .map(Mutation::key);
  }

  private static NavigableSet<byte[]> sorted(Stream<byte[]> keys) {
    NavigableSet<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);
    keys.forEach(sorted::add);
    return sorted;
  }

  static byte @Nullable [] firstKeyIn(KeyRange range, NavigableSet<byte[]> keys) {
    byte[] first = keys.ceiling(ReservedRange.startOf(range));
    return first != null && range.contains(first) ? first : null;
  }

  private static byte @Nullable [] firstOverlap(KeyRange range, List<KeyRange> others) {
    return others.stream()
        .map(range::intersection)
        .filter(Ranges::mayHoldKeys)
        .map(ReservedRange::startOf)
        .findFirst()
        .orElse(null);
  }

  // ---- the record ----------------------------------------------------------------------------

  private boolean isShardWithPriorities() {
    return totals.holdingsTs() != 0 && FeatureLevel.of(batch) >= Request.PRIORITY_LEVEL;
  }

  private boolean hasEnded(Reservation one) {
    return LogTime.millisOf(Math.abs(hint - one.madeAt())) >= one.millis();
  }

  /* The plain writes of a group that is a store by itself are spared the lookup. */
  private boolean mayHavePlain() {
    return totals.holdingsTs() != 0 && !all().isEmpty();
  }

  private List<Reservation> all() {
    List<Reservation> all = known;
    if (all == null) {
      all = decode(batch.getRecord(RecordKeys.reservations()));
      known = all;
    }
    return all;
  }

  /* At the limit the youngest reservation is dropped. */
  private void replace(Predicate<Reservation> earlier, Reservation next) {
    write(
        Stream.concat(
                all().stream().filter(one -> !hasEnded(one) && !earlier.test(one)), Stream.of(next))
            .sorted(OLDEST_FIRST)
            .limit(InterpreterLimits.RESERVATIONS)
            .toList());
  }

  private void drop(Predicate<Reservation> gone) {
    if (!all().isEmpty() && all().stream().anyMatch(gone)) {
      write(all().stream().filter(gone.negate()).toList());
    }
  }

  private void write(List<Reservation> all) {
    known = all;
    if (all.isEmpty()) {
      batch.deleteRecord(RecordKeys.reservations());
    } else {
      batch.putRecord(RecordKeys.reservations(), encode(all));
    }
  }

  private static boolean hasDuration(Reservation one) {
    return one.millis() != InterpreterLimits.RESERVATION_MILLIS;
  }

  private static byte[] encode(List<Reservation> all) {
    int length = 0;
    for (Reservation one : all) {
      length += 2 * Long.BYTES + 1 + (hasDuration(one) ? Integer.BYTES : 0);
      length +=
          one.wanted().stream()
              .mapToInt(wanted -> 1 + RecordKeys.encode(wanted.keys()).length)
              .sum();
    }
    ByteBuffer bytes = ByteBuffer.allocate(length);
    for (Reservation one : all) {
      bytes.putLong(one.since()).putLong(one.madeAt());
      if (hasDuration(one)) {
        bytes.put((byte) (one.wanted().size() | HAS_DURATION)).putInt((int) one.millis());
      } else {
        bytes.put((byte) one.wanted().size());
      }
      for (ReservedRange wanted : one.wanted()) {
        bytes.put((byte) (wanted.isWritten() ? 1 : 0)).put(RecordKeys.encode(wanted.keys()));
      }
    }
    return bytes.array();
  }

  private static List<Reservation> decode(byte @Nullable [] record) {
    List<Reservation> all = new ArrayList<>();
    ByteBuffer bytes = ByteBuffer.wrap(record == null ? new byte[0] : record);
    while (bytes.hasRemaining()) {
      long since = bytes.getLong();
      long madeAt = bytes.getLong();
      List<ReservedRange> wanted = new ArrayList<>();
      int count = Byte.toUnsignedInt(bytes.get());
      long millis =
          (count & HAS_DURATION) == 0 ? InterpreterLimits.RESERVATION_MILLIS : bytes.getInt();
      for (int left = count & ~HAS_DURATION; left > 0; left--) {
        boolean isWritten = bytes.get() == 1;
        wanted.add(new ReservedRange(RecordKeys.range(bytes), isWritten));
      }
      all.add(new Reservation(since, madeAt, millis, wanted));
    }
    return all;
  }
}
