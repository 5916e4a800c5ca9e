// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.interpret.AssumedWrites;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.group.write.KeyWaitQueue;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A run on top of pending writes begins at the snapshot of the callers before
 * it, and makes their writes before the body runs. So the body sees these writes as its own, and
 * its state is one that a serial order gives. At the commit the pending writes are taken out again
 * and travel as assumed writes. Such a run counts only if it commits: any other result or exception
 * is dropped, and the body runs again on committed state.
 *
 * A run over several groups hands its writes on when it is decided. The next prepare then travels
 * right behind the commit that frees the locks. A call gets only the pending writes of the groups
 * that its last run has touched, and none if that run has read nothing.
 */

/** The turns of one call of transact, see {@link KeyWaitQueue}. Used by one thread at a time. */
final class CallTurns<S, V extends TransactionAttempt> {

  /** Each transaction of a turn carries the pending writes, so they must be few. */
  private static final int MAX_PENDING_BYTES = 16 * 1024;

  private final TransactionBackend<S, V> backend;
  private final Deadline deadline;
  private final long since;

  /* Null while the current run has not waited for a turn. */
  private volatile @Nullable Queued queued;
  private volatile boolean isGivenUp;
  private KeyWaitQueue.@Nullable Pending pending;
  private final IdentityHashMap<OpenTransaction, List<Mutation>> inherited =
      new IdentityHashMap<>();

  private boolean takesPending = true;
  private boolean isTooSlow;
  private byte @Nullable [] lastConflict;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Queued(GroupWrites group, byte[] key, KeyWaitQueue.Place place) {}

  CallTurns(TransactionBackend<S, V> backend, Deadline deadline) {
    this.backend = backend;
    this.deadline = deadline;
    this.since = deadline.ticker().nanos();
  }

  /** A body that takes longer than a turn would hold up other callers, and gain nothing. */
  void bodyTook(long nanos) {
    isTooSlow = nanos >= KeyWaitQueue.MAX_NANOS;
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
            return key;
          }
        }
      }
    }
    return null;
  }

  /**
   * The key on which to wait for a turn after a conflict. If the conflict moves within a scan, as
   * the head of a queue does, the calls meet on the start of that scan.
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
    return conflict;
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
   * Waits for a turn, but for no more than half of the time that is left.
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
    List<TransactionRequest> requests =
        parts.values().stream().map(OpenTransaction::request).toList();
    takesPending &=
        parts.containsKey(group) && requests.stream().allMatch(part -> part.readRanges().isEmpty());
    // The run's reads of pending writes would not show.
    boolean isBlind =
        !wasOnPending
            && parts.size() > 1
            && requests.stream().allMatch(TransactionRequest::readsNothing);
    KeyWaitQueue.Place place =
        group.turns().join(key, since, takesPending, deadline.remainingNanos() / 2);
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
              pending = writes == null || isBlind ? null : within(parts.keySet(), writes);
              return writes == null ? null : backend.at(key, writes.readTs());
            });
  }

  private KeyWaitQueue.Pending within(Set<GroupWrites> groups, KeyWaitQueue.Pending all) {
    return new KeyWaitQueue.Pending(
        all.readTs(),
        all.writes().stream()
            .filter(write -> groups.contains(backend.groupOf(write.key())))
            .toList());
  }

  /** Shows the pending writes, if any, to a run whose body is about to begin. */
  void prepare(V run) {
    if (pending == null) {
      return;
    }

    for (Mutation write : pending.writes()) {
      if (write instanceof Mutation.Put put) {
        run.put(put.key(), put.value(), put.expireAt());
      } else {
        run.delete(write.key());
      }
    }
    inherited.clear();
    backend.parts(run).values().forEach(part -> inherited.put(part, part.request().mutations()));
  }

  /**
   * The request that a run on top of pending writes submits for each part; null if the body must
   * run again on committed state. A scan would be checked against the snapshot, and a read at its
   * timestamp or through the store lacks those writes.
   */
  @Nullable Function<OpenTransaction, TransactionRequest> assuming(V run) {
    Map<GroupWrites, OpenTransaction> parts = backend.parts(run);
    OpenTransaction inTurn = parts.get(Objects.requireNonNull(queued).group());
    if (inTurn == null
        || inTurn.request().startTs() != Objects.requireNonNull(pending).readTs()
        || !backend.canCommit(run)
        || !knowAssumedWrites(parts.keySet())) {
      return null;
    }
    IdentityHashMap<OpenTransaction, TransactionRequest> requests = new IdentityHashMap<>();
    for (OpenTransaction part : parts.values()) {
      TransactionRequest all = part.request();
      List<Mutation> assumed = inherited.getOrDefault(part, List.of());
      if (!all.readRanges().isEmpty()
          || part.hasExposedTimestamp()
          || assumed.stream().anyMatch(write -> part.hasReadThroughStore(write.key()))
          || !isSmall(all)) {
        return null;
      }
      requests.put(part, assuming(all, assumed));
    }
    return requests.values().stream().allMatch(part -> part.mutations().isEmpty())
        ? null
        : part -> Objects.requireNonNull(requests.get(part));
  }

  private static TransactionRequest assuming(TransactionRequest all, List<Mutation> assumed) {
    Set<Mutation> notOwn = Collections.newSetFromMap(new IdentityHashMap<>());
    notOwn.addAll(assumed);
    List<Mutation> own = all.mutations().stream().filter(m -> !notOwn.contains(m)).toList();
    Set<byte[]> read = new TreeSet<>(Arrays::compareUnsigned);
    read.addAll(all.readKeys());
    assumed.forEach(write -> read.add(write.key()));
    return all.assuming(assumed, own, List.copyOf(read));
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
    KeyWaitQueue.Pending next = pendingUnlessClosed(run, now.group());
    CompletableFuture<Void> unused =
        sent.thenAccept(isSent -> now.place().leave(outcome, isSent ? next : null));
  }

  private KeyWaitQueue.@Nullable Pending pendingUnlessClosed(V run, GroupWrites group) {
    try {
      return pendingAfter(backend.parts(run), group);
    } catch (KvException | IllegalStateException closed) { // the submission tells how it has ended
      return null;
    }
  }

  /* Null if the next caller must wait for the outcome. */
  private static KeyWaitQueue.@Nullable Pending pendingAfter(
      Map<GroupWrites, OpenTransaction> parts, GroupWrites group) {
    OpenTransaction inTurn = parts.get(group);
    if (inTurn == null || !knowAssumedWrites(parts.keySet())) {
      return null;
    }
    List<Mutation> writes = new ArrayList<>();
    for (OpenTransaction part : parts.values()) {
      TransactionRequest all = part.request();
      if (!all.copies().isEmpty()
          || !all.updates().isEmpty()
          || !isSmall(all)
          || !all.mutations().stream().allMatch(AssumedWrites::canBeAssumed)) {
        return null;
      }
      writes.addAll(all.mutations());
    }
    return new KeyWaitQueue.Pending(inTurn.request().startTs(), writes);
  }

  private static boolean knowAssumedWrites(Set<GroupWrites> groups) {
    return groups.stream().allMatch(group -> group.hasLevel(Request.ASSUMED_LEVEL));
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

  private static boolean isSmall(TransactionRequest request) {
    long bytes = request.readKeys().stream().mapToLong(key -> key.length).sum();
    for (Mutation write : request.mutations()) {
      bytes += write.key().length + (write instanceof Mutation.Put put ? put.value().length : 0L);
    }
    return bytes <= MAX_PENDING_BYTES && request.mutations().size() <= AssumedWrites.MOST;
  }
}
