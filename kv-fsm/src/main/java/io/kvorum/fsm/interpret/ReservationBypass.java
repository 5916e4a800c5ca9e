// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The replicated record of a reservation is small: it joins many keys into
 * ranges, cuts long keys to a prefix, and includes the counters that the call only adds to. The
 * leader sees each request before the log does, so it can remember the exact keys. It gives the
 * oldest possible priority to a transaction that touches none of them. That decision is part of the
 * log entry, so replicas of every release apply it alike.
 *
 * Priorities affect fairness only, so this memory may be wrong. It keeps a reservation for its whole
 * duration, also after the commit. It misses those of an earlier leader.
 */

/**
 * Lets transactions pass the reservations that cover their keys only by approximation. Runs on the
 * leader, before a command enters the log. Thread-safe.
 *
 * @hidden
 */
public final class ReservationBypass {

  private static final Priority OLDEST = new Priority(1, false);

  /** While this many are remembered, further ones are not, and no transaction passes. */
  private static final int MAX_RESERVATIONS = 1_024;

  // guarded by this; by the age of their call
  private final NavigableMap<Long, ExactKeys> reservations = new TreeMap<>();

  /**
   * Notes the reservations that a command asks for, and raises the priorities of bystanders.
   *
   * @param hint the command's clock hint
   * @return the requests to log instead; null if the command stays as it is
   */
  public synchronized @Nullable List<Request> rewrite(Command command, long hint) {
    if (!reservations.isEmpty()) {
      reservations.values().removeIf(reservation -> reservation.hasEnded(hint));
    }
    List<Request> rewritten = null;
    for (int i = 0; i < command.requests().size(); i++) {
      Request request = command.requests().get(i);
      Request raised = raise(request.unnumbered(), hint);
      // Without a sequence number, a repeated Prepare must equal the first one.
      if (raised != null && request instanceof Request.Once once) {
        rewritten = rewritten == null ? new ArrayList<>(command.requests()) : rewritten;
        rewritten.set(
            i, new Request.Once(once.session(), once.sequence(), once.acknowledgedBelow(), raised));
      }
    }
    return rewritten;
  }

  /**
   * A short request that loses as a long run has, and so tells the leader which keys that run has
   * reserved. It writes nothing.
   *
   * @param lostOn has changed since the run's start, so no replica walks the outline's ranges. A
   *     run that reserves assumes no write, and so has no other way to lose
   */
  public static Request outlineOf(TransactionRequest run, byte[] lostOn) {
    List<KeyRange> ranges =
        ReservedRange.covering(Reservations.wantedBy(run), InterpreterLimits.RESERVED_RANGES)
            .stream()
            .map(ReservedRange::keys)
            .toList();
    return new Request.OnePhase(
        new TransactionRequest(run.startTs(), List.of(), List.of(lostOn), ranges)
            .with(run.priority()));
  }

  private @Nullable Request raise(Request request, long hint) {
    if (request instanceof Request.OnePhase one) {
      note(one.transaction(), hint);
      if (isBystander(one.transaction(), false)) {
        return new Request.OnePhase(one.transaction().with(OLDEST));
      }
    } else if (request instanceof Request.Prepare prepare) {
      note(prepare.transaction(), hint);
      if (isBystander(prepare.transaction(), !prepare.decides())) {
        return new Request.Prepare(
            prepare.id(),
            prepare.transaction().with(OLDEST),
            prepare.lockMillis(),
            prepare.participants(),
            prepare.decideBefore());
      }
    } else if (request instanceof Request.Abort abort && Priority.isReservation(abort.id())) {
      reservations.remove(abort.id().low());
    }
    return null;
  }

  private void note(TransactionRequest run, long hint) {
    long since = run.priority().since();
    if (run.priority().reserves()
        && (reservations.size() < MAX_RESERVATIONS || reservations.containsKey(since))) {
      reservations.computeIfAbsent(since, first -> new ExactKeys()).add(run, hint);
    }
  }

  /* A transaction that reserves keeps its age, which also names its reservation. */
  private boolean isBystander(TransactionRequest transaction, boolean takesLocks) {
    if (reservations.isEmpty()
        || reservations.size() >= MAX_RESERVATIONS
        || transaction.priority().reserves()) {
      return false;
    }
    long since = transaction.priority().since();
    Collection<ExactKeys> older =
        (since == 0 ? reservations : reservations.headMap(since)).values();
    return older.stream().anyMatch(reservation -> reservation.isApproximated)
        && older.stream().noneMatch(reservation -> reservation.blocks(transaction, takesLocks));
  }

  /** The keys of all runs of one call. */
  private static final class ExactKeys {
    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    private final NavigableSet<byte[]> written = new TreeSet<>(Arrays::compareUnsigned);
    private final Set<KeyRange> ranges = new HashSet<>();
    private List<ReservedRange> recorded = List.of(); // as the state machine joins them
    private boolean isApproximated;
    private long renewedAt;
    private long millis = InterpreterLimits.RESERVATION_MILLIS;

    void add(TransactionRequest run, long hint) {
      Reservations.writtenKeys(run).forEach(written::add);
      for (byte[] key :
          Stream.concat(run.mutations().stream().map(Mutation::key), run.readKeys().stream())
              .toList()) {
        if (keys.add(key)) {
          widenAround(key);
        }
      }
      for (KeyRange range : run.readRanges()) {
        if (ranges.add(range)) {
          widenAround(ReservedRange.startOf(range));
        }
      }
      List<ReservedRange> wanted =
          Stream.concat(recorded.stream(), Reservations.wantedBy(run).stream()).distinct().toList();
      recorded = ReservedRange.covering(wanted, InterpreterLimits.RESERVED_RANGES);
      isApproximated |=
          recorded.size() < wanted.size()
              || !keys.containsAll(written)
              || keys.stream().anyMatch(key -> key.length > InterpreterLimits.RESERVED_KEY_BYTES);
      renewedAt = hint;
      millis = Reservations.millisAfterConflict(millis, run, Math.max(hint, run.startTs()));
    }

    /* A call whose keys differ from run to run would starve without their neighbours. */
    private void widenAround(byte[] newKey) {
      if (!recorded.isEmpty()) {
        ranges.add(
            recorded.stream()
                .filter(range -> range.keys().contains(newKey))
                .findFirst()
                .orElseGet(() -> ReservedRange.around(newKey, recorded))
                .keys());
      }
    }

    boolean hasEnded(long hint) {
      return LogTime.millisOf(Math.abs(hint - renewedAt)) >= millis;
    }

    boolean blocks(TransactionRequest younger, boolean takesLocks) {
      return Reservations.writtenKeys(younger)
              .anyMatch(key -> covers(key) || (takesLocks && written.contains(key)))
          || (takesLocks && writesWhatIsReadBy(younger));
    }

    private boolean covers(byte[] key) {
      return keys.contains(key) || ranges.stream().anyMatch(range -> range.contains(key));
    }

    private boolean writesWhatIsReadBy(TransactionRequest other) {
      return other.readKeys().stream().anyMatch(written::contains)
          || other.readRanges().stream()
              .anyMatch(range -> Reservations.firstKeyIn(range, written) != null);
    }
  }
}
