// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.call.Backoff;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Where and when the runs of one call of transact begin, see {@link Turns}. A waiting call keeps no
 * value of its runs. Used by one thread at a time.
 */
public final class CallTurns<S> {

  private static final int MAX_KEYS = 64;
  private static final List<KeyRange> ALL = List.of(KeyRange.all());

  /** The longest wait for pending writes. They may be stuck in a group without a leader. */
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final Backoff BACKOFF = Backoff.ofMillis(1, 64);

  /** Others wait for a call that has reserved its keys. */
  private static final Backoff RESERVED = Backoff.ofMillis(1, 4);

  private final RunStarts<S> starts;
  private final CallPriority priority;
  private final Deadline deadline;

  private volatile Turns.@Nullable Turn turn; // the last one
  private volatile Executor behindRequests = Runnable::run; // in the group of that turn
  private volatile boolean hasEnded;
  private Standing standing = Standing.FRESH;
  private List<ByteString> lostOn = List.of(); // the newest first
  private boolean seesTail = true;
  private long chainedTs;

  public CallTurns(RunStarts<S> starts, CallPriority priority, Deadline deadline) {
    this.starts = starts;
    this.priority = priority;
    this.deadline = deadline;
  }

  /** Whether the next run is to see pending writes. Those that a reservation delays come later. */
  public boolean seesTail() {
    return seesTail && !priority.reserves();
  }

  /** For the pause after a run that no turn follows at once. */
  public Backoff backoff() {
    return priority.reserves() ? RESERVED : BACKOFF;
  }

  /** A key that the run must leave to the turn of another call; null if it may be submitted. */
  public byte @Nullable [] keptFrom(Map<Arbiter, ? extends RunKeys> parts) {
    for (Map.Entry<Arbiter, ? extends RunKeys> part : parts.entrySet()) {
      Turns turns = part.getKey().turns();
      if (!turns.isQuiet() && !priority.reserves()) {
        ByteString key = turns.keptFrom(turn, keysOf(part.getValue()));
        if (key != null) {
          part.getKey().report(key);
          return key.toByteArray();
        }
      }
    }
    return null;
  }

  /**
   * The run is submitted: the next caller may go on.
   *
   * @param sent completes when any later request is ordered after those of this run
   */
  public void submitted(
      Map<Arbiter, ? extends RunKeys> parts,
      CompletableFuture<?> outcome,
      CompletableFuture<?> sent) {
    if (outcome.isCompletedExceptionally()) {
      return; // it keeps its turn for the next run
    }
    parts.forEach((group, part) -> {
      if (!group.turns().isQuiet()) {
        group.turns().submitted(keysOf(part), outcome);
      }
    });
    Turns.Turn own = turn;
    if (own != null) {
      CompletableFuture<Void> _ = sent.thenRunAsync(() -> own.leave(outcome), behindRequests);
    }
  }

  /**
   * The start of the next run, after one that another transaction has defeated.
   *
   * @param key on which it has lost
   * @param holder of the lock, reservation or claim that it has met; null if there is none
   * @param pause the backoff
   */
  public CompletableFuture<S> afterLoss(
      Map<Arbiter, ? extends RunKeys> run,
      byte[] key,
      @Nullable TransactionId holder,
      long bodyNanos,
      Supplier<CompletableFuture<?>> pause) {
    boolean isLocked = holder != null && !holder.equals(Arbiter.CLAIM);
    if (holder == null || !(isLocked && Priority.isReservation(holder))) {
      // One reservation breaks a whole chain of assumed writes. If all these calls reserved in
      // turn, they would never stop.
      boolean blamesTail =
          holder == null
              && standing.isStarving()
              && run.values().stream().anyMatch(RunKeys::hasAssumed);
      seesTail &= !blamesTail;
      standing = standing.afterLoss(bodyNanos, Arbiter.CLAIM.equals(holder), run.size() > 1);
      standing = standing.withTimeLeft(deadline.timeoutNanos(), deadline.remainingNanos());
      standing = scansOf(key, run.values()).isEmpty() ? standing : standing.inScan();
      if (standing.isSlow() || (standing.isStarving() && holder == null && !blamesTail)) {
        priority.change(before -> before.afterLoss(standing.isSlow()));
      }
    }
    if (takesTurns() && !isLocked) {
      return await(key, run);
    }
    leave();
    return pause
        .get()
        .thenCompose(ended -> takesTurns() ? await(key, run) : starts.begin(deadline));
  }

  /**
   * The start of the next run, after one that has depended on the pending write of a key in a way
   * that it cannot assume. All further runs read committed state.
   */
  public CompletableFuture<S> afterDrop(
      Map<Arbiter, ? extends RunKeys> run, byte[] key, long bodyNanos) {
    seesTail = false;
    standing = standing.afterDrop(bodyNanos);
    return takesTurns()
        ? await(key, run)
        : awaitTail(run).thenCompose(ended -> starts.begin(deadline));
  }

  /*
   * The holder of a turn would wait for the reservation of a call behind it. But the first run that
   * asks for one takes a turn, or each slow call would run once for each older one.
   */
  private boolean takesTurns() {
    return standing.fitsTurn() && !priority.hasReserved();
  }

  /* Waits for a turn on the keys that the run has written, and on those that the call has lost on. */
  private CompletableFuture<S> await(byte[] key, Map<Arbiter, ? extends RunKeys> parts) {
    Arbiter group = groupOfTurn(key, parts);
    List<ByteString> keys = keysAfter(key, parts.values());
    List<KeyRange> scans = contendedScans(key, parts.values());
    Turns.Turn before = turn;
    Turns.Turn next = group.join(keys, standing, deadline, before);
    turn = next;
    behindRequests = group.tail().behindRequests();
    if (before != null) {
      before.leave(); // only now, so that this call is the next one
    }
    if (hasEnded) {
      next.leave();
    }
    return next.reached()
        .thenCompose(hasTurn -> {
          if (!hasTurn) {
            priority.change(Reserving::atOnce);
          }
          return begin(group.tail(), keys.stream().map(ByteString::toByteArray).toList(), scans);
        });
  }

  private static List<ByteString> keysOf(RunKeys run) {
    return Turns.keysOf(run.writtenKeys().stream(), run.scans()).toList();
  }

  /* Calls over several groups must meet in one of them. */
  private Arbiter groupOfTurn(byte[] key, Map<Arbiter, ? extends RunKeys> parts) {
    for (Map.Entry<Arbiter, ? extends RunKeys> part : parts.entrySet()) {
      Turns turns = part.getKey().turns();
      if (parts.size() > 1 && keysOf(part.getValue()).stream().anyMatch(turns::hasLine)) {
        return part.getKey();
      }
    }
    return starts.groupOf(key);
  }

  private static List<KeyRange> scansOf(byte[] key, Collection<? extends RunKeys> parts) {
    return parts.stream()
        .flatMap(part -> part.scans().stream())
        .filter(scan -> scan.contains(key))
        .toList();
  }

  /* The scans in which the run has lost, or which its like would defeat. */
  private static List<KeyRange> contendedScans(byte[] key, Collection<? extends RunKeys> parts) {
    List<byte[]> written =
        parts.stream().flatMap(part -> part.writtenKeys().stream()).limit(MAX_KEYS).toList();
    return parts.stream()
        .flatMap(part -> part.scans().stream())
        .filter(scan -> scan.contains(key) || written.stream().anyMatch(scan::contains))
        .limit(MAX_KEYS)
        .toList();
  }

  private List<ByteString> keysAfter(byte[] key, Collection<? extends RunKeys> parts) {
    Set<ByteString> keys = new LinkedHashSet<>();
    scansOf(key, parts).forEach(scan -> keys.add(ByteString.copyFrom(Turns.startOf(scan))));
    keys.add(ByteString.copyFrom(key));
    keys.addAll(lostOn);
    lostOn = keys.stream().limit(MAX_KEYS / 2).toList();
    parts.forEach(part -> part.writtenKeys().forEach(own -> keys.add(ByteString.copyFrom(own))));
    return keys.stream().limit(MAX_KEYS).toList();
  }

  /* A run that met a pending write which it cannot assume would be dropped, so it waits for those. */
  private CompletableFuture<S> begin(Tail tail, List<byte[]> keys, List<KeyRange> scans) {
    TailView pending = tail.underWay();
    Stream<KeyRange> unassumable =
        keys.stream().filter(key -> !pending.canAssume(key)).map(KeyRange::only);
    PendingRequest obstacle =
        pending.lastWriterIn(
            seesTail() ? Stream.concat(unassumable, scans.stream()).toList() : ALL);
    if (obstacle != null) {
      return endOf(Stream.of(obstacle)).thenCompose(ended -> starts.begin(deadline));
    } else if (seesTail() && tail.isWhole()) {
      return starts.beginFirst(deadline);
    }
    PendingRequest rival = pending.lastWriterIn(keys.stream().map(KeyRange::only).toList());
    if (rival == null) {
      return starts.begin(deadline);
    } else if (!tail.hasReplica() && rival.startTs() != chainedTs) {
      // A client sees only its own writes, and these only on top of their own snapshot.
      if (rival.isBlind()) {
        return starts.begin(deadline);
      }
      chainedTs = rival.startTs();
      return CompletableFuture.completedFuture(starts.at(rival.changes.firstKey(), chainedTs));
    }
    return endOf(Stream.of(rival)).thenCompose(ended -> starts.begin(deadline));
  }

  /**
   * Ends the turn of a run that is dropped, and waits, with a bound, for all that is pending in its
   * groups. All further runs read committed state.
   */
  public CompletableFuture<Boolean> awaitTail(Map<Arbiter, ? extends RunKeys> run) {
    seesTail = false;
    leave();
    return endOf(run.keySet().stream().map(group -> group.tail().underWay().lastWriterIn(ALL)));
  }

  private CompletableFuture<Boolean> endOf(Stream<@Nullable PendingRequest> rivals) {
    var ends = rivals.filter(Objects::nonNull).map(rival -> rival.ended);
    CompletableFuture<Boolean> ended =
        CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new)).thenApply(_ -> true);
    long nanos = Math.min(MAX_WAIT_NANOS, deadline.remainingNanos() / 4);
    return deadline.ticker().completeOnTimeout(ended, false, nanos, TimeUnit.NANOSECONDS);
  }

  /** The run submits nothing. Any thread. */
  public void leave() {
    Turns.Turn own = turn;
    if (own != null) {
      own.leave();
    }
  }

  /** The call will run no body any more. Any thread. */
  public void end() {
    hasEnded = true;
    leave();
    priority.release();
  }
}
