// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerAnswer.ReadLease.Verdict;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The read leases of one leader in one term, and the limit that they set to its commits. It reads
 * no clock and sends nothing; times are in nanoseconds. One thread at a time.
 */
final class ReadLeaseHolders {
  /** How long a leader counts a lease: the holder's clock may be slower by a quarter. */
  static final long COUNTED_NANOS = ReadLease.NANOS * 4 / 3;

  /** While there is work, {@link #pass} is called at least so often. */
  static final long PASS_NANOS = MILLISECONDS.toNanos(100);

  /** A confirmation that comes so long after those of a majority is late. */
  private static final long LATE_NANOS = MILLISECONDS.toNanos(50);

  /** A replica lags after so many late confirmations in a row. */
  private static final int MAX_LATE = 3;

  /** A holder also lags while one confirmation is so late. */
  private static final long STUCK_NANOS = MILLISECONDS.toNanos(200);

  /** The time without a lease after a first lapse. It doubles with each further one. */
  private static final long FIRST_BAR_NANOS = SECONDS.toNanos(1);

  /** Lapses are forgotten after this time without one. */
  static final long LAPSES_NANOS = SECONDS.toNanos(600);

  private static final int MAX_DOUBLINGS = 6;
  private static final long ASKING_NANOS = SECONDS.toNanos(2);
  private static final long LATE_MEMORY_NANOS = SECONDS.toNanos(5);
  private static final long PAUSE_NANOS = 3 * PASS_NANOS;
  private static final long NONE = -1;

  /** A replica that has asked for a lease in this term. */
  private static final class Asker {
    String start = "";
    long number;
    long returned;
    boolean isAsking;
    long askedAt;

    boolean holds;
    boolean isReplaced; // by another start, whose confirmations say nothing about this one
    long floor;
    long until;

    long owed = NONE; // an index that a majority holds, and this replica has not confirmed
    long owedSince;
    int late;
    long lateAt;
    int lapses;
    long lapsedAt;
  }

  private final Map<String, Asker> askers = new TreeMap<>();
  private final Map<String, Long> confirmed = new HashMap<>();
  private final Set<String> awaited;
  private final long awaitedUntil;
  private boolean awaitsAll;
  private long durable = NONE;
  private long passedAt;
  private long excusedUntil;
  private long delayedNanos;

  /**
   * @param earlier the replicas that may hold a lease of an earlier leader; empty if unknown
   */
  ReadLeaseHolders(String self, Optional<Set<String>> earlier, long now) {
    awaited = new TreeSet<>(earlier.orElse(Set.of()));
    awaited.remove(self);
    awaitsAll = earlier.isEmpty();
    awaitedUntil = now + COUNTED_NANOS;
    passedAt = now;
    excusedUntil = now;
  }

  /** The highest index that may be committed. */
  long limit() {
    if (awaitsEarlierLeases()) {
      return NONE;
    }
    long limit = Long.MAX_VALUE;
    for (Map.Entry<String, Asker> each : askers.entrySet()) {
      Asker asker = each.getValue();
      if (asker.holds) {
        long known = asker.isReplaced ? NONE : confirmedBy(each.getKey());
        limit = Math.min(limit, Math.max(asker.floor, known));
      }
    }
    return limit;
  }

  private boolean awaitsEarlierLeases() {
    return awaitsAll || !awaited.isEmpty();
  }

  long confirmedBy(String replica) {
    return confirmed.getOrDefault(replica, NONE);
  }

  /** A follower has answered in this term, so it uses no lease of an earlier one. */
  void confirmed(String follower, long index, long now) {
    awaited.remove(follower);
    if (index <= confirmedBy(follower)) {
      return;
    }
    confirmed.put(follower, index);
    Asker asker = askers.get(follower);
    if (asker != null && index >= asker.owed) {
      asker.late = owesFor(asker, LATE_NANOS, now) ? asker.late + 1 : 0;
      asker.lateAt = now;
      asker.owed = NONE;
    }
  }

  /** A majority holds the log up to this index. */
  void majorityHolds(long index, long now) {
    durable = Math.max(durable, index);
    askers.forEach((replica, asker) -> noteDebt(replica, asker, now));
  }

  private void noteDebt(String replica, Asker asker, long now) {
    if (asker.isAsking && asker.owed == NONE && confirmedBy(replica) < durable) {
      asker.owed = durable;
      asker.owedSince = now;
    }
  }

  /**
   * Decides a request for a lease.
   *
   * @param mayGrant whether the log names the replica, and no change of members forbids a lease
   * @param lastIndex of the log, at some moment since the request arrived
   */
  PeerAnswer.ReadLease take(
      PeerRequest.ReadLease request, boolean mayGrant, long term, long lastIndex, long now) {
    Asker asker = askerOf(request);
    if (asker == null || request.number() <= asker.returned) {
      return PeerAnswer.ReadLease.NONE;
    }
    noteRequest(request.holder(), asker, now);
    if (asker.holds && lags(asker, now)) {
      lapse(asker, now);
    }
    Verdict verdict = asker.holds ? Verdict.RECALLED : Verdict.REFUSED;
    if (mayGrant && !asker.isReplaced && !lags(asker, now) && !isBarred(asker, now)) {
      if (!asker.holds) { // no index that counts already lies above the floor
        asker.floor = confirmed.values().stream().reduce(lastIndex, Math::max);
      }
      asker.holds = true;
      asker.until = now + COUNTED_NANOS;
      asker.number = Math.max(asker.number, request.number());
      verdict = Verdict.GRANTED;
    }
    return new PeerAnswer.ReadLease(verdict, term, asker.floor, lapses(asker, now));
  }

  /* Null while another start of the replica holds a lease. */
  private @Nullable Asker askerOf(PeerRequest.ReadLease request) {
    Asker asker = askers.computeIfAbsent(request.holder(), first -> new Asker());
    if (!asker.start.equals(request.start())) {
      if (asker.holds) {
        return null;
      }
      asker.start = request.start();
      asker.number = 0;
      asker.returned = 0;
      asker.isAsking = false;
    }
    return asker;
  }

  /* A replica that is behind when it begins to ask must first confirm an entry in time. */
  private void noteRequest(String replica, Asker asker, long now) {
    if (!asker.isAsking) {
      asker.isAsking = true;
      asker.owed = NONE;
      noteDebt(replica, asker, now);
      asker.late = asker.owed == NONE ? asker.late : MAX_LATE;
      asker.lateAt = now;
    }
    asker.askedAt = now;
  }

  void giveBack(PeerRequest.ReadLease request) {
    Asker asker = askerOf(request);
    if (asker != null && request.number() >= asker.number) {
      asker.returned = Math.max(asker.returned, request.number());
      asker.isAsking = false;
      end(asker);
    }
  }

  /** A start of a replica has greeted this leader, and may confirm entries from now on. */
  void greeted(String replica, String start) {
    Asker asker = askers.get(replica);
    if (asker != null && asker.holds && !asker.isReplaced && !asker.start.equals(start)) {
      asker.isReplaced = true;
      asker.floor = Math.max(asker.floor, confirmedBy(replica));
    }
  }

  /** Lets the time pass. To be called before each other change. */
  void pass(long now) {
    long gap = now - passedAt;
    passedAt = now;
    if (gap > PAUSE_NANOS) { // this leader was idle or paused, and answers may be waiting for it
      excusedUntil = now + PAUSE_NANOS;
      askers.values().forEach(asker -> asker.owedSince = now);
    } else if (limit() < durable) {
      delayedNanos += gap;
    }
    if (now - awaitedUntil >= 0) {
      awaited.clear();
      awaitsAll = false;
    }
    for (Asker asker : askers.values()) {
      if (asker.holds && now - asker.until >= 0) {
        if (owesFor(asker, LATE_NANOS, now)) {
          lapse(asker, now);
        }
        end(asker);
      }
      asker.isAsking &= now - asker.askedAt < ASKING_NANOS;
    }
  }

  private static void end(Asker asker) {
    asker.holds = false;
    asker.isReplaced = false;
  }

  private void lapse(Asker asker, long now) {
    if (now - excusedUntil >= 0 && !isBarred(asker, now)) {
      asker.lapses = lapses(asker, now) + 1;
      asker.lapsedAt = now;
    }
  }

  private static int lapses(Asker asker, long now) {
    return now - asker.lapsedAt < LAPSES_NANOS ? asker.lapses : 0;
  }

  private static boolean isBarred(Asker asker, long now) {
    return asker.lapses > 0
        && now - asker.lapsedAt < (FIRST_BAR_NANOS << Math.min(asker.lapses - 1, MAX_DOUBLINGS));
  }

  private static boolean lags(Asker asker, long now) {
    return owesFor(asker, asker.holds ? STUCK_NANOS : LATE_NANOS, now)
        || (asker.late >= MAX_LATE && now - asker.lateAt < LATE_MEMORY_NANOS);
  }

  private static boolean owesFor(Asker asker, long nanos, long now) {
    return asker.owed != NONE && now - asker.owedSince > nanos;
  }

  /** How long until {@link #pass} is due; empty if nothing depends on the time. */
  OptionalLong nextPass(long now) {
    boolean isWaiting = awaitsEarlierLeases();
    long nanos = isWaiting ? Math.min(PASS_NANOS, awaitedUntil - now) : PASS_NANOS;
    for (Asker asker : askers.values()) {
      isWaiting |= asker.holds || asker.isAsking;
      nanos = asker.holds ? Math.min(nanos, asker.until - now) : nanos;
    }
    return isWaiting ? OptionalLong.of(Math.max(0, nanos)) : OptionalLong.empty();
  }

  Set<String> holders() {
    return matching(asker -> asker.holds);
  }

  /** The replicas that the log should name. */
  Set<String> toBeNamed(long now) {
    return matching(asker -> asker.holds || (asker.isAsking && !isBarred(asker, now)));
  }

  private Set<String> matching(Predicate<Asker> condition) {
    return askers.entrySet().stream()
        .filter(each -> condition.test(each.getValue()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** For how long the limit has held back a commit since the last call. */
  long takeDelayedNanos() {
    long nanos = delayedNanos;
    delayedNanos = 0;
    return nanos;
  }
}
