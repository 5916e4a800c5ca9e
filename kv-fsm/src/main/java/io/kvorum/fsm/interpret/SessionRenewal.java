// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.LeaseState;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.SessionState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/*
 * Implementation notes. The first entry after an outage would take the time of the log past the
 * expiry of the sessions, and no request revives an expired session. So this command is stamped
 * with the time at which the log stopped. It walks to the present in steps that are shorter than a
 * session's time to live, and renews the session at each step. Every release carries these requests
 * out alike.
 *
 * The first command of a term begins the grace of the leases, which would be over at the end of the
 * walk. So then the steps are leaps, during which leases stand still.
 */

/**
 * Makes the commands that carry sessions and leases over an outage, or over a step of the clock.
 */
public final class SessionRenewal {

  /** A shorter time without an entry is never an outage. */
  public static final long MIN_OUTAGE_MILLIS = 5_000;

  /** Keeps the command far below the smallest limit of an entry. */
  static final int MAX_REQUESTS = 20_000;

  /** Room for about 1,000 locks. */
  private static final int MAX_SEAT_BYTES = 128 << 10;

  private static final long MAX_LIFE_MILLIS = Mutation.LONGEST_LIFE_YEARS * 365L * 86_400_000;

  /** A step ends this long before the session would. */
  private static final long MARGIN_MILLIS = 100;

  private record Session(long id, SessionState state) {

    /* An owner renews after less than half of the time to live, so it survives a shorter gap. */
    long outageMillis() {
      return Math.max(MIN_OUTAGE_MILLIS, state.timeToLiveMillis() / 4);
    }
  }

  /** The seat of a lease that transactions keep, which expires as any value does. */
  private record ExpiringSeat(KeyValue seat, long lifeMillis) {
    Request prolongBy(long millis) {
      return Request.Write.ofNewLife(seat, lifeMillis + millis);
    }
  }

  /**
   * The first command of a term, which carries locks over a time that may not have passed.
   *
   * @param untilMillis when the last of these locks ends, unless it is renewed
   */
  public record TakeOver(Command command, long untilMillis) {}

  private record Walk(long start, List<Request> requests) {}

  private SessionRenewal() {}

  /**
   * How long a time without an entry is an outage for the most sensitive session; {@link
   * Long#MAX_VALUE} if none is open. Reads all sessions.
   */
  public static long outageMillis(StoreReader store) {
    return sessions(store).stream().mapToLong(Session::outageMillis).min().orElse(Long.MAX_VALUE);
  }

  /**
   * The command, with the clock hint that it must keep; empty if no session needs it. If it has no
   * room for all sessions, the sessions that expire last come first.
   *
   * @param term of the leader that proposes it
   */
  public static Optional<Command> of(StoreReader store, long term, long epochMillis) {
    Walk walk = walk(store, kindOfSteps(store, term), epochMillis);
    return walk.requests().isEmpty()
        ? Optional.empty()
        : Optional.of(new Command(walk.start(), walk.requests()));
  }

  /**
   * The requests that take the log from one time to another while its leases stand still; none
   * without leases.
   */
  public static List<Request> leap(StoreReader store, long fromMillis, long epochMillis) {
    if (FeatureLevel.of(store) < Request.LEASE_LEVEL) {
      return List.of();
    }
    long from = Math.max(fromMillis, LogTime.millisOf(store.lastCommitTs()));
    // Twice the rest, so that a renewal just ahead in the log is not cut short.
    List<ExpiringSeat> seats = expiringSeats(store, from, epochMillis, 2);
    return seats.isEmpty() && store.scanRecords(RecordKeys.all(RecordKeys.LEASE), 1).isEmpty()
        ? List.of()
        : leap(seats, walk(store, Request.Clock.Kind.LEAP, epochMillis), from, epochMillis);
  }

  /**
   * The leap of a new leader whose clock is ahead of the time that has certainly passed; empty if
   * the grace after an election covers all locks. No entry may be ahead of it in the log.
   *
   * @param certainMillis the time of the log, plus the time that has certainly passed since then
   */
  public static Optional<TakeOver> takeOver(
      StoreReader store, long certainMillis, long epochMillis) {
    if (FeatureLevel.of(store) < Request.LEASE_LEVEL
        || (longestLease(store, certainMillis) <= InterpreterLimits.LEASE_GRACE_MILLIS
            && expiringSeats(store, certainMillis, epochMillis, 1).isEmpty())) {
      return Optional.empty();
    }
    Walk walk = walk(store, Request.Clock.Kind.LEAP, epochMillis);
    long start =
        walk.requests().isEmpty()
            ? Math.max(walk.start(), LogTime.ofMillis(certainMillis))
            : walk.start();
    long from = LogTime.millisOf(start);
    List<ExpiringSeat> seats = expiringSeats(store, from, epochMillis, 1);
    long longest =
        seats.stream()
            .mapToLong(ExpiringSeat::lifeMillis)
            .reduce(longestLease(store, from), Math::max);
    return Optional.of(
        new TakeOver(
            new Command(start, leap(seats, walk, from, epochMillis)), epochMillis + longest));
  }

  /* The most time that a lease has left. */
  private static long longestLease(StoreReader store, long millis) {
    return store.scanRecords(RecordKeys.all(RecordKeys.LEASE), InterpreterLimits.LEASES).stream()
        .mapToLong(lease -> LogTime.millisOf(LeaseState.decode(lease.value()).expireAt()) - millis)
        .reduce(0, Math::max);
  }

  private static List<Request> leap(List<ExpiringSeat> seats, Walk walk, long from, long to) {
    List<Request> requests = new ArrayList<>();
    seats.forEach(seat -> requests.add(seat.prolongBy(to - from)));
    requests.addAll(walk.requests());
    requests.add(new Request.Clock(LogTime.ofMillis(to), Request.Clock.Kind.LEAP));
    // If the log has leapt by then, the seats would last a whole step too long.
    seats.forEach(seat -> requests.add(seat.prolongBy(0)));
    return requests;
  }

  private static List<ExpiringSeat> expiringSeats(
      StoreReader store, long from, long to, int factor) {
    List<ExpiringSeat> seats = new ArrayList<>();
    long bytes = 0;
    try (MvccCursor cursor = store.openCursor(LockKeys.SEATS, store.lastCommitTs(), false)) {
      while (to > from && cursor.next()) {
        long life = factor * (LogTime.millisOf(cursor.expireAt()) - from);
        KeyValue seat = cursor.entry();
        boolean isOrigin =
            LockKeys.claimOfOrigin(seat.key()) != null; // each renewal writes it anew
        if (life > 0 && life + to - from < MAX_LIFE_MILLIS && !seat.isLarge() && !isOrigin) {
          bytes += seat.key().length + 2L * seat.value().length;
          if (bytes > MAX_SEAT_BYTES) {
            break;
          }
          seats.add(new ExpiringSeat(seat, life));
        }
      }
    }
    return seats;
  }

  private static Walk walk(StoreReader store, Request.Clock.Kind kind, long epochMillis) {
    // Above the ceiling, because the leader may have closed the timestamps up to there.
    long start = Math.max(store.lastCommitTs(), StateReads.ceiling(store).ts() + 1);
    long from = LogTime.millisOf(start);
    long gap = epochMillis - from;
    List<Request> requests = new ArrayList<>();
    SortedMap<Long, List<Request>> steps = new TreeMap<>();
    long room = MAX_REQUESTS;
    for (Session session : sessions(store)) {
      long stride = session.state().timeToLiveMillis() - MARGIN_MILLIS;
      long renewals = gap / stride + 2;
      if (gap < session.outageMillis() || session.state().expireAt() <= start || renewals > room) {
        continue;
      }
      List<Long> times = new ArrayList<>();
      for (long time = from + stride; time < epochMillis; time += stride) {
        times.add(time);
      }
      times.add(epochMillis);
      long needed = renewals + times.stream().filter(time -> !steps.containsKey(time)).count();
      if (needed <= room) {
        room -= needed;
        Request renewal = new Request.KeepAlive(session.id());
        requests.add(renewal);
        times.forEach(time -> steps.computeIfAbsent(time, first -> new ArrayList<>()).add(renewal));
      }
    }

    steps.forEach((time, renewals) -> {
      requests.add(new Request.Clock(LogTime.ofMillis(time), kind));
      requests.addAll(renewals);
    });
    return new Walk(start, requests);
  }

  private static Request.Clock.Kind kindOfSteps(StoreReader store, long term) {
    if (FeatureLevel.of(store) < Request.FOLLOW_LEVEL) {
      return Request.Clock.Kind.OWN; // the log keeps no leases yet
    }
    byte[] totals = store.getRecord(RecordKeys.totals());
    return totals != null && Totals.term(totals) == term
        ? Request.Clock.Kind.FOLLOW
        : Request.Clock.Kind.LEAP;
  }

  private static List<Session> sessions(StoreReader store) {
    return store
        .scanRecords(RecordKeys.all(RecordKeys.SESSION), InterpreterLimits.SESSIONS)
        .stream()
        .map(one -> new Session(RecordKeys.sessionOf(one.key()), SessionState.decode(one.value())))
        .sorted(Comparator.comparingLong(session -> -session.state().expireAt()))
        .toList();
  }
}
