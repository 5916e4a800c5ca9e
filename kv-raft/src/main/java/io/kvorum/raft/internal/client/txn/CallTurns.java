// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.group.turns.KeyWaitQueue;
import io.kvorum.raft.internal.group.turns.TurnWrites;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A run on top of pending writes begins at the snapshot of the callers before
 * it, and sees their writes over that snapshot. So its state is one that a serial order gives. The
 * pending writes that it has read or replaced travel as assumed writes; the log checks all its other
 * keys and ranges against the snapshot. Such a run counts only if it commits: any other result or
 * exception is dropped, and the body runs again on committed state.
 *
 * A run over several groups hands its writes on when it is decided. The next prepare then travels
 * right behind the commit that frees the locks. A call over several groups that has read nothing
 * gets no pending writes, because the log checks no versions for it.
 */

/** The turns of one call of transact, see {@link KeyWaitQueue}. Used by one thread at a time. */
final class CallTurns<S, V extends TransactionAttempt> {

  private final TransactionBackend<S, V> backend;
  private final Deadline deadline;
  private final long since;

  /* Null while the current run has not waited for a turn. */
  private volatile @Nullable Queued queued;
  private volatile boolean isGivenUp;
  private @Nullable TurnWrites pending;
  private boolean takesPending = true;
  private boolean isTooSlow;
  private byte @Nullable [] lastConflict;

  /* The parts of the last two runs whose bodies have returned. */
  private Map<GroupWrites, Footprint> latest = Map.of();
  private Map<GroupWrites, Footprint> previous = Map.of();

  /** A key that both of them write, and that others have changed between them. */
  private byte @Nullable [] sharedKey;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Queued(GroupWrites group, byte[] key, KeyWaitQueue.Waiter place) {}

  CallTurns(TransactionBackend<S, V> backend, Deadline deadline) {
    this.backend = backend;
    this.deadline = deadline;
    this.since = deadline.ticker().nanos();
  }

  /** A body that takes longer than a turn would hold up other callers, and gain nothing. */
  void bodyTook(long nanos) {
    isTooSlow = nanos >= KeyWaitQueue.MAX_NANOS;
  }

  /** The body of a run has returned, and the run has not ended yet. */
  void bodyReturned(V run) {
    Map<GroupWrites, OpenTransaction> parts = backend.parts(run);
    previous = latest;
    latest = new LinkedHashMap<>();
    parts.forEach((group, part) -> latest.put(group, part.footprint()));
    sharedKey = null;
    for (Map.Entry<GroupWrites, Footprint> part : previous.entrySet()) {
      OpenTransaction now = parts.get(part.getKey());
      for (byte[] key : part.getValue().writtenKeys()) {
        if (now != null
            && now.writtenKeys().contains(key)
            && now.hasReadNewer(key, part.getValue().snapshotTs())) {
          sharedKey = key;
          return;
        }
      }
    }
  }

  /** The key on which a run should wait for a turn instead of committing; null: none. */
  byte @Nullable [] contendedKey(V run) {
    if (queued != null || isTooSlow) {
      return null;
    }
    for (Map.Entry<GroupWrites, OpenTransaction> part : backend.parts(run).entrySet()) {
      KeyWaitQueue turns = part.getKey().turns();
      if (!turns.isQuiet()) {
        for (KeyRange scan : part.getValue().scans()) {
          if (turns.isContended(keyOf(scan))) {
            return keyOf(scan);
          }
        }
        for (byte[] key : part.getValue().writtenKeys()) {
          if (turns.isContended(key)) {
            return steady(key);
          }
        }
      }
    }
    return null;
  }

  /**
   * The key on which to wait for a turn after a conflict. If the conflict moves within a scan, as
   * the head of a queue does, the calls meet on the start of that scan. If it moves with the value
   * of another key, as the next entry of a log does with its counter, they meet on that other key.
   */
  byte[] keyAfter(byte[] conflict, V run) {
    boolean hasMoved = lastConflict != null && !Arrays.equals(lastConflict, conflict);
    lastConflict = conflict;
    for (Map.Entry<GroupWrites, OpenTransaction> part : backend.parts(run).entrySet()) {
      for (KeyRange scan : part.getValue().scans()) {
        if (scan.contains(conflict)
            && (hasMoved || part.getKey().turns().isContended(keyOf(scan)))) {
          return keyOf(scan);
        }
      }
    }
    return previous.isEmpty() ? likelyCause(conflict) : steady(conflict);
  }

  /*
   * One run cannot tell whether a key moves. But a burst of calls would all queue in vain on the
   * same entry of a log, so guess: a key that was written unread follows from the only one that was
   * read and written. A wrong guess costs one run, and none once others wait for the key.
   */
  private byte[] likelyCause(byte[] conflict) {
    List<byte[]> rewritten = new ArrayList<>();
    for (Map.Entry<GroupWrites, Footprint> part : latest.entrySet()) {
      Footprint run = part.getValue();
      if (run.readKeys().contains(conflict) || part.getKey().turns().isContended(conflict)) {
        return conflict;
      }
      run.writtenKeys().stream().filter(run.readKeys()::contains).forEach(rewritten::add);
    }
    return rewritten.size() == 1 && writes(latest, conflict) ? rewritten.get(0) : conflict;
  }

  /* A key that differs between runs derives from another key, so waiting for it avoids no conflict. */
  private byte[] steady(byte[] key) {
    if (!writes(latest, key) || writes(previous, key)) {
      return key;
    }
    byte[] inTurn = key();
    return inTurn != null && writes(latest, inTurn)
        ? inTurn
        : Objects.requireNonNullElse(sharedKey, key);
  }

  /** Whether the last run has read or written the key of its turn. */
  boolean needsItsKey() {
    byte[] key = Objects.requireNonNull(key());
    return writes(latest, key)
        || latest.values().stream().anyMatch(part -> part.readKeys().contains(key));
  }

  private static boolean writes(Map<GroupWrites, Footprint> run, byte[] key) {
    return run.values().stream().anyMatch(part -> part.writtenKeys().contains(key));
  }

  private static byte[] keyOf(KeyRange scan) {
    byte[] start = scan.start();
    return start == null || start.length == 0 ? new byte[1] : start;
  }

  /** The key of the turn that the current run has waited for; null: none. */
  byte @Nullable [] key() {
    Queued now = queued;
    return now == null ? null : now.key();
  }

  /** Whether the current run has seen writes that were not committed. */
  boolean isOnPending() {
    return pending != null;
  }

  /** The current run has had a conflict on this key. */
  void lost(byte[] key) {
    Queued now = queued;
    if (now != null && pending == null && Arrays.equals(key, now.key())) {
      now.group().turns().lostInTurn(key);
    }
  }

  /**
   * Waits for a turn, and fails as {@link KeyWaitQueue.Waiter#reached} does.
   *
   * @param key null: the next run takes no turn
   * @param last the run before
   * @return where the next run begins; null: at the newest snapshot
   */
  CompletableFuture<@Nullable S> await(byte @Nullable [] key, V last) {
    Queued before = queued;
    boolean wasOnPending = isOnPending();
    pending = null;
    if (key == null || isTooSlow) {
      leave();
      queued = null;
      return CompletableFuture.<@Nullable S>completedFuture(null);
    }
    GroupWrites group = backend.groupOf(key);
    Map<GroupWrites, OpenTransaction> parts = backend.parts(last);
    OpenTransaction inTurn = parts.get(group);
    takesPending &= inTurn != null && !hasScanned(key, inTurn);
    boolean isBlind =
        parts.size() > 1 && parts.values().stream().allMatch(part -> part.request().readsNothing());
    KeyWaitQueue.Waiter place =
        group
            .turns()
            .join(key, since, canRunOn(wasOnPending || isBlind), deadline.remainingNanos());
    queued = new Queued(group, key, place);
    if (before != null) {
      before.place().leave(); // only now, so that this call is the next one
    }
    if (isGivenUp) {
      place.leave();
    }
    return place
        .reached()
        .<@Nullable S>thenApply(
            writes -> {
              pending = isBlind ? null : writes;
              return writes == null ? null : backend.at(key, writes.readTs());
            });
  }

  /*
   * The next run is likely to touch the keys of the last, and is in vain if it cannot assume their
   * pending writes. That guess is wrong for a run that has lost on pending writes: if its keys follow
   * from a counter, the callers before it now write just these keys.
   */
  private Predicate<TurnWrites> canRunOn(boolean takesAny) {
    if (!takesPending) {
      return writes -> false;
    }
    Collection<Footprint> last = takesAny ? List.of() : latest.values();
    return writes -> last.stream().allMatch(part -> part.assumedOf(writes) != null);
  }

  /* The next scan would meet the pending writes, and its run would be in vain. */
  private static boolean hasScanned(byte[] key, OpenTransaction last) {
    return last.request().readRanges().stream().anyMatch(range -> range.contains(key))
        || last.scans().stream().anyMatch(scan -> Arrays.equals(keyOf(scan), key));
  }

  /** Shows the pending writes, if any, to a run whose body is about to begin. */
  void prepare(V run) {
    if (pending != null) {
      run.runOn(pending);
    }
  }

  /**
   * The request that a run on top of pending writes submits for each part; null if the body must
   * run again on committed state.
   */
  @Nullable Function<OpenTransaction, TransactionRequest> assuming(V run) {
    Map<GroupWrites, OpenTransaction> parts = backend.parts(run);
    OpenTransaction inTurn = parts.get(Objects.requireNonNull(queued).group());
    if (inTurn == null
        || inTurn.snapshotTs() != Objects.requireNonNull(pending).readTs()
        || !backend.canCommit(run)) {
      return null;
    }
    IdentityHashMap<OpenTransaction, TransactionRequest> requests = new IdentityHashMap<>();
    for (OpenTransaction part : parts.values()) {
      TransactionRequest request = part.requestOnPending();
      if (request == null) {
        return null;
      }
      requests.put(part, request);
    }
    return part -> Objects.requireNonNull(requests.get(part));
  }

  /** All further runs of this call read committed state only. */
  void refusePending() {
    takesPending = false;
  }

  /**
   * The run is submitted: the next caller may go on. Throws no refusal, which would tell the caller
   * that nothing was written.
   *
   * @param sent see {@link Committer#sent}
   */
  void submitted(V run, CompletableFuture<?> outcome, CompletableFuture<Boolean> sent) {
    Queued now = queued;
    if (now == null) {
      return;
    }
    TurnWrites next = pendingUnlessClosed(run, now);
    CompletableFuture<Void> unused =
        sent.thenAccept(isSent -> now.place().leave(outcome, isSent ? next : null));
  }

  private @Nullable TurnWrites pendingUnlessClosed(V run, Queued turn) {
    try {
      return pendingAfter(backend.parts(run), turn);
    } catch (KvException | IllegalStateException closed) { // the submission tells how it has ended
      return null;
    }
  }

  /* Null if the next caller must wait for the outcome. */
  private @Nullable TurnWrites pendingAfter(Map<GroupWrites, OpenTransaction> parts, Queued turn) {
    OpenTransaction inTurn = parts.get(turn.group());
    if (inTurn == null) {
      return null;
    }
    // Another group's snapshot may already hold an update, and the next run would see it twice.
    if (parts.values().stream().anyMatch(part -> !part.equals(inTurn) && part.hasUpdates())) {
      return null;
    }
    TurnWrites all =
        Objects.requireNonNullElse(pending, TurnWrites.NONE)
            .and(
                inTurn.snapshotTs(),
                parts.values().stream().map(OpenTransaction::request).toList());
    // Every caller of the queue needs this key.
    return all != null && all.has(turn.key()) && all.assumable(turn.key()) == null ? null : all;
  }

  /** The run submits nothing. Any thread. */
  void leave() {
    Queued now = queued;
    if (now != null) {
      now.place().leave();
    }
  }

  /** The call will run no body any more. Any thread. */
  void giveUp() {
    isGivenUp = true;
    leave();
  }
}
