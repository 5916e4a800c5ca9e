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

  private static final Comparator<Reservation> OLDEST_FIRST =
      Comparator.comparingLong(Reservation::since);

  private final RaftBatch batch;
  private final Totals totals;
  private @Nullable List<Reservation> known; // the oldest first
  private long hint;

  /** Keys of one reservation, and whether their owner writes or only reads them. */
  private record Wanted(KeyRange keys, boolean isWritten) {}

  /**
   * @param madeAt the clock hint of the entry that has asked for it last
   */
  private record Reservation(long since, long madeAt, List<Wanted> wanted) {}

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
      for (Wanted wanted : one.wanted()) {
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
   * Makes or renews the reservation of a transaction, if it asks for one. If there are too many
   * keys, the keys for which the transaction was refused come first.
   *
   * @param refused the key of this request's refusal; null if there is none
   */
  void reserve(TransactionRequest transaction, byte @Nullable [] refused) {
    long since = transaction.priority().since();
    if (!transaction.priority().reserves() || !arePossible()) {
      return;
    }
    List<Wanted> wanted =
        Stream.of(
                writtenKeys(transaction)
                    .map(key -> new Wanted(shortened(KeyRange.only(key)), true)),
                transaction.readRanges().stream().map(range -> new Wanted(shortened(range), false)),
                transaction.readKeys().stream()
                    .map(key -> new Wanted(shortened(KeyRange.only(key)), false)))
            .flatMap(some -> some)
            .toList();
    Stream<Wanted> first =
        wanted.stream().filter(one -> refused != null && one.keys().contains(refused));
    Stream<Wanted> kept =
        all().stream()
            .filter(one -> one.since() == since)
            .flatMap(one -> one.wanted().stream())
            .filter(wanted::contains);
    List<Wanted> chosen =
        Stream.of(first, kept, wanted.stream())
            .flatMap(some -> some)
            .distinct()
            .limit(InterpreterLimits.RESERVED_RANGES)
            .toList();
    replace(one -> one.since() == since, since, chosen);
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
    if (arePossible()) {
      List<Wanted> wanted = List.of(new Wanted(shortened(keys), true));
      replace(one -> one.since() == PLAIN && one.wanted().equals(wanted), PLAIN, wanted);
    }
  }

  /** A write of these keys has met no lock. */
  void passed(KeyRange keys) {
    if (!isEmpty()) {
      KeyRange reserved = shortened(keys);
      drop(one -> one.since() == PLAIN && one.wanted().get(0).keys().equals(reserved));
    }
  }

  /** A write of the keys of these mutations has met no lock. */
  void passed(List<Mutation> mutations) {
    for (int i = 0; i < mutations.size() && !isEmpty(); i++) {
      passed(KeyRange.only(mutations.get(i).key()));
    }
  }

  // ---- keys ----------------------------------------------------------------------------------

  private static Stream<byte[]> writtenKeys(TransactionRequest transaction) {
    return Stream.concat(
            transaction.mutations().stream(), Updates.asWrites(transaction.updates()).stream())
        .map(Mutation::key);
  }

  private static NavigableSet<byte[]> sorted(Stream<byte[]> keys) {
    NavigableSet<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);
    keys.forEach(sorted::add);
    return sorted;
  }

  private static byte @Nullable [] firstKeyIn(KeyRange range, NavigableSet<byte[]> keys) {
    byte[] first = keys.ceiling(startOf(range));
    return first != null && range.contains(first) ? first : null;
  }

  private static byte @Nullable [] firstOverlap(KeyRange range, List<KeyRange> others) {
    return others.stream()
        .map(range::intersection)
        .filter(Ranges::mayHoldKeys)
        .map(Reservations::startOf)
        .findFirst()
        .orElse(null);
  }

  private static byte[] startOf(KeyRange range) {
    byte[] start = range.start();
    return start == null ? new byte[0] : start;
  }

  /* A range with short bounds that has at least these keys. */
  private static KeyRange shortened(KeyRange range) {
    int most = InterpreterLimits.RESERVED_KEY_BYTES;
    byte[] start = range.start();
    byte[] end = range.end();
    return new KeyRange(
        start == null || start.length <= most ? start : Arrays.copyOf(start, most),
        end == null || end.length <= most + 1
            ? end
            : KeyRange.prefix(Arrays.copyOf(end, most)).end());
  }

  // ---- the record ----------------------------------------------------------------------------

  private boolean arePossible() {
    return totals.holdingsTs() != 0 && FeatureLevel.of(batch) >= Request.PRIORITY_LEVEL;
  }

  private boolean hasEnded(Reservation one) {
    return LogTime.millisOf(Math.abs(hint - one.madeAt())) >= InterpreterLimits.RESERVATION_MILLIS;
  }

  private boolean isEmpty() {
    return all().isEmpty();
  }

  /* A group that is a store by itself is spared the lookup. */
  private List<Reservation> all() {
    if (totals.holdingsTs() == 0) {
      return List.of();
    }
    List<Reservation> all = known;
    if (all == null) {
      all = decode(batch.getRecord(RecordKeys.reservations()));
      known = all;
    }
    return all;
  }

  /* At the limit the youngest reservation is dropped. */
  private void replace(Predicate<Reservation> earlier, long since, List<Wanted> wanted) {
    Reservation next = new Reservation(since, hint, wanted);
    write(
        Stream.concat(
                all().stream().filter(one -> !hasEnded(one) && !earlier.test(one)), Stream.of(next))
            .sorted(OLDEST_FIRST)
            .limit(InterpreterLimits.RESERVATIONS)
            .toList());
  }

  private void drop(Predicate<Reservation> gone) {
    if (!isEmpty() && all().stream().anyMatch(gone)) {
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

  private static byte[] encode(List<Reservation> all) {
    int length = 0;
    for (Reservation one : all) {
      length += 2 * Long.BYTES + 1;
      length +=
          one.wanted().stream()
              .mapToInt(wanted -> 1 + RecordKeys.encode(wanted.keys()).length)
              .sum();
    }
    ByteBuffer bytes = ByteBuffer.allocate(length);
    for (Reservation one : all) {
      bytes.putLong(one.since()).putLong(one.madeAt()).put((byte) one.wanted().size());
      for (Wanted wanted : one.wanted()) {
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
      List<Wanted> wanted = new ArrayList<>();
      for (int left = bytes.get(); left > 0; left--) {
        boolean isWritten = bytes.get() == 1;
        wanted.add(new Wanted(RecordKeys.range(bytes), isWritten));
      }
      all.add(new Reservation(since, madeAt, wanted));
    }
    return all;
  }
}
