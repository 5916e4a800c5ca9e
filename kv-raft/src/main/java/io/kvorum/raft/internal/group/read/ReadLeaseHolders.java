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
 * The read leases of one leader in one term, and the limit that they set to its commits. {@link
 * HolderDelays} decides who is too slow for a lease. This class reads no clock and sends nothing;
 * times are in nanoseconds. One thread at a time.
 */
final class ReadLeaseHolders {
  /** H1. How long a leader counts a lease: the holder's clock may be slower by a quarter. */
  static final long COUNTED_NANOS = ReadLease.NANOS * 4 / 3;

  /**
   * While there is work, {@link #pass} is called at least so often. The rest of a longer gap is a
   * pause of this leader, for which no holder is blamed.
   */
  static final long PASS_NANOS = MILLISECONDS.toNanos(25);

  /** A longer gap does not count as a delay of writes either. */
  private static final long PAUSE_NANOS = MILLISECONDS.toNanos(300);

  private static final long ASKING_NANOS = SECONDS.toNanos(2);
  private static final long NONE = -1;

  private enum Tenure {
    /** The replica limits no commit. */
    NONE,
    /** Its confirmations raise the limit. */
    HOLDS,
    /** Another start has greeted, whose confirmations say nothing about the start that holds. */
    REPLACED
  }

  /** A replica that has asked for a lease in this term. */
  private static final class Asker {
    final HolderDelays delays = new HolderDelays();

    /** The start of the replica whose requests are counted here. */
    String start = "";

    /** The highest number of a granted request. An earlier return ends nothing. */
    long number;

    /** The highest number of a return. A request up to there gets nothing. */
    long returned;

    /**
     * Whether it wants a lease: it has asked lately, at {@code askedAt}, and returned none since.
     */
    boolean isAsking;

    long askedAt;

    Tenure tenure = Tenure.NONE;

    /** Entries up to here may commit without the holder. */
    long floor;

    /** The end of the lease by this leader's clock. */
    long until;

    boolean holds() {
      return tenure != Tenure.NONE;
    }
  }

  private final Map<String, Asker> askers = new TreeMap<>();
  private final Map<String, Long> confirmed = new HashMap<>();
  private final Set<String> awaited;
  private final long awaitedUntil;
  private boolean awaitsAll;
  private long durable = NONE;
  private long passedAt;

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
  }

  /** H1. The highest index that may be committed. */
  long limit() {
    if (awaitsEarlierLeases()) {
      return NONE;
    }
    long limit = Long.MAX_VALUE;
    for (Map.Entry<String, Asker> each : askers.entrySet()) {
      Asker asker = each.getValue();
      if (asker.holds()) {
        long known = asker.tenure == Tenure.REPLACED ? NONE : confirmedBy(each.getKey());
        limit = Math.min(limit, Math.max(asker.floor, known));
      }
    }
    return limit;
  }

  /* H4. */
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
    if (asker != null) {
      asker.delays.confirmed(index, asker.holds(), now);
    }
  }

  /** A majority holds the log up to this index. */
  void majorityHolds(long index) {
    durable = Math.max(durable, index);
    askers.forEach(this::noteDebt);
  }

  private void noteDebt(String replica, Asker asker) {
    if (asker.isAsking && confirmedBy(replica) < durable) {
      asker.delays.owes(durable);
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
    boolean isDeserved = asker.delays.deservesLease(asker.holds(), now);
    Verdict verdict = asker.holds() ? Verdict.RECALLED : Verdict.REFUSED;
    if (mayGrant && isDeserved && asker.tenure != Tenure.REPLACED) {
      if (!asker.holds()) { // H2: no index that counts already lies above the floor
        asker.floor = confirmed.values().stream().reduce(lastIndex, Math::max);
      }
      asker.tenure = Tenure.HOLDS;
      asker.until = now + COUNTED_NANOS;
      asker.number = Math.max(asker.number, request.number());
      verdict = Verdict.GRANTED;
    }
    return new PeerAnswer.ReadLease(verdict, term, asker.floor, asker.delays.lapses(now));
  }

  /* Null while another start of the replica holds a lease. */
  private @Nullable Asker askerOf(PeerRequest.ReadLease request) {
    Asker asker = askers.computeIfAbsent(request.holder(), first -> new Asker());
    if (!asker.start.equals(request.start())) {
      if (asker.holds()) {
        return null;
      }
      asker.start = request.start();
      asker.number = 0;
      asker.returned = 0;
      asker.isAsking = false;
    }
    return asker;
  }

  private void noteRequest(String replica, Asker asker, long now) {
    if (!asker.isAsking) {
      asker.isAsking = true;
      asker.delays.begin(confirmedBy(replica) < durable, now);
      noteDebt(replica, asker);
    }
    asker.askedAt = now;
  }

  void giveBack(PeerRequest.ReadLease request) {
    Asker asker = askerOf(request);
    if (asker != null && request.number() >= asker.number) {
      asker.returned = Math.max(asker.returned, request.number());
      asker.isAsking = false;
      asker.tenure = Tenure.NONE;
    }
  }

  /** A start of a replica has greeted this leader, and may confirm entries from now on. */
  void greeted(String replica, String start) {
    Asker asker = askers.get(replica);
    if (asker != null && asker.tenure == Tenure.HOLDS && !asker.start.equals(start)) {
      asker.tenure = Tenure.REPLACED;
      asker.floor = Math.max(asker.floor, confirmedBy(replica));
    }
  }

  /** Lets the time pass. To be called before each other change. */
  void pass(long now) {
    long gap = now - passedAt;
    passedAt = now;
    if (gap <= PAUSE_NANOS && limit() < durable) {
      delayedNanos += gap;
    }
    if (now - awaitedUntil >= 0) {
      awaited.clear();
      awaitsAll = false;
    }
    for (Asker asker : askers.values()) {
      asker.delays.pass(Math.min(gap, PASS_NANOS));
      if (asker.holds() && now - asker.until >= 0) {
        if (gap <= PAUSE_NANOS) { // else its renewals may be waiting for this leader
          asker.delays.expired(now);
        }
        asker.tenure = Tenure.NONE;
      }
      asker.isAsking &= now - asker.askedAt < ASKING_NANOS;
    }
  }

  /** How long until {@link #pass} is due; empty if nothing depends on the time. */
  OptionalLong nextPass(long now) {
    boolean isWaiting = awaitsEarlierLeases();
    long nanos = isWaiting ? Math.min(PASS_NANOS, awaitedUntil - now) : PASS_NANOS;
    for (Asker asker : askers.values()) {
      isWaiting |= asker.holds() || asker.isAsking;
      nanos = asker.holds() ? Math.min(nanos, asker.until - now) : nanos;
    }
    return isWaiting ? OptionalLong.of(Math.max(0, nanos)) : OptionalLong.empty();
  }

  Set<String> holders() {
    return matching(Asker::holds);
  }

  /** The replicas that the log should name. */
  Set<String> toBeNamed(long now) {
    return matching(asker -> asker.holds() || (asker.isAsking && !asker.delays.isBarred(now)));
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
