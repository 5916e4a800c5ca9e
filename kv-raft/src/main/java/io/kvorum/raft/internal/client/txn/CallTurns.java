// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.PendingRequest;
import io.kvorum.raft.internal.group.turns.Standing;
import io.kvorum.raft.internal.group.turns.Tail;
import io.kvorum.raft.internal.group.turns.Turns;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Where and when the runs of one call of transact begin, see {@link Turns}. A waiting call keeps no
 * value of its runs. Used by one thread at a time.
 */
final class CallTurns<S, V extends TransactionAttempt> {

  private static final int MAX_KEYS = 64;

  /** The longest wait for pending writes. They may be stuck in a group without a leader. */
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final TransactionBackend<S, V> backend;
  private final CallPriority priority;
  private final Deadline deadline;

  private volatile Turns.@Nullable Turn turn; // the last one
  private volatile boolean isGivenUp;
  private Standing standing = Standing.FRESH;
  private List<ByteString> lostOn = List.of(); // the newest first
  private boolean seesTail = true;
  private long chainedTs;

  CallTurns(TransactionBackend<S, V> backend, CallPriority priority, Deadline deadline) {
    this.backend = backend;
    this.priority = priority;
    this.deadline = deadline;
  }

  /** Whether the next run is to see pending writes. Those that a reservation delays come later. */
  boolean seesTail() {
    return seesTail && !priority.reserves();
  }

  /** A run has depended on pending writes in vain, so all further runs read committed state. */
  void avoidTail() {
    seesTail = false;
  }

  /** A key that the run must leave to the turn of another call; null if it may be submitted. */
  byte @Nullable [] keptFrom(Map<GroupWrites, OpenTransaction> parts) {
    for (Map.Entry<GroupWrites, OpenTransaction> part : parts.entrySet()) {
      Turns turns = part.getKey().arbiter().turns();
      if (!turns.isQuiet() && !priority.reserves()) {
        ByteString key = turns.keptFrom(turn, part.getValue().turnKeys());
        if (key != null) {
          return key.toByteArray();
        }
      }
    }
    return null;
  }

  /**
   * The run is submitted: the next caller may go on.
   *
   * @param sent see {@link Committer#sent}
   */
  void submitted(
      Map<GroupWrites, OpenTransaction> parts,
      CompletableFuture<?> outcome,
      CompletableFuture<?> sent) {
    if (outcome.isCompletedExceptionally()) {
      return; // it keeps its turn for the next run
    }
    parts.forEach(
        (group, part) -> {
          if (!group.arbiter().turns().isQuiet()) {
            group.arbiter().turns().submitted(part.turnKeys(), outcome);
          }
        });
    Turns.Turn own = turn;
    if (own != null) {
      CompletableFuture<Void> unused = sent.thenRun(() -> own.leave(outcome));
    }
  }

  /**
   * Counts a run that another one has defeated.
   *
   * @param holder of the lock or claim that it has met; null if it has had a conflict
   */
  void lost(V run, long bodyNanos, @Nullable TransactionId holder) {
    boolean toClaim = Arbiter.CLAIM.equals(holder);
    standing = standing.afterLoss(bodyNanos, toClaim, backend.parts(run).size() > 1);
    if (standing.isSlow() || (standing.isStarving() && holder == null)) {
      priority.lost(standing.isSlow());
    }
  }

  /** Whether the next run waits for a turn. The holder of a turn would wait for a reservation. */
  boolean takesTurns() {
    return standing.fitsTurn() && !priority.reserves();
  }

  /**
   * Waits for a turn on the keys that the last run has written, and on those that the call has lost
   * on. Fails as {@link GroupWrites#awaitTurn} does.
   */
  CompletableFuture<S> await(byte[] key, V last) {
    Map<GroupWrites, OpenTransaction> parts = backend.parts(last);
    GroupWrites group = groupOfTurn(key, parts);
    List<ByteString> keys = keysAfter(key, parts.values());
    Turns.Turn before = turn;
    Turns.Turn next = group.awaitTurn(keys, standing, deadline, before);
    turn = next;
    if (before != null) {
      before.leave(); // only now, so that this call is the next one
    }
    if (isGivenUp) {
      next.leave();
    }
    return next.reached()
        .thenCompose(
            hasTurn -> {
              if (!hasTurn) {
                priority.reserve();
              }
              return begin(group, keys);
            });
  }

  /* Calls over several groups must meet in one of them. */
  private GroupWrites groupOfTurn(byte[] key, Map<GroupWrites, OpenTransaction> parts) {
    for (Map.Entry<GroupWrites, OpenTransaction> part : parts.entrySet()) {
      Turns turns = part.getKey().arbiter().turns();
      if (parts.size() > 1 && part.getValue().turnKeys().stream().anyMatch(turns::hasLine)) {
        return part.getKey();
      }
    }
    return backend.groupOf(key);
  }

  private List<ByteString> keysAfter(byte[] key, Collection<OpenTransaction> parts) {
    Set<ByteString> keys = new LinkedHashSet<>();
    for (OpenTransaction part : parts) {
      for (KeyRange scan : part.scans()) {
        if (scan.contains(key)) {
          keys.add(ByteString.copyFrom(Turns.startOf(scan)));
        }
      }
    }
    keys.add(ByteString.copyFrom(key));
    keys.addAll(lostOn);
    lostOn = keys.stream().limit(MAX_KEYS / 2).toList();
    parts.forEach(part -> part.writtenKeys().forEach(own -> keys.add(ByteString.copyFrom(own))));
    return keys.stream().limit(MAX_KEYS).toList();
  }

  private CompletableFuture<S> begin(GroupWrites group, List<ByteString> keys) {
    Tail tail = group.arbiter().tail();
    if (seesTail && tail.isWhole() && !standing.hasLostInTurn()) {
      return backend.beginFirst(deadline);
    }
    PendingRequest rival =
        tail.lastWriter(key -> !seesTail || keys.contains(ByteString.copyFrom(key)));
    if (rival == null || (seesTail && tail.isWhole())) {
      return backend.begin(deadline);
    } else if (seesTail && !tail.hasReplica() && rival.startTs() != chainedTs) {
      // A client sees only its own writes, and these only on top of their own snapshot.
      if (rival.startTs() == TransactionRequest.BLIND) {
        return backend.begin(deadline);
      }
      chainedTs = rival.startTs();
      return CompletableFuture.completedFuture(backend.at(rival.firstKey(), chainedTs));
    }
    return endOf(List.of(rival)).thenCompose(ended -> backend.begin(deadline));
  }

  /** Waits, with a bound, for all that is pending in the groups of a run. */
  CompletableFuture<Boolean> awaitTail(V last) {
    List<PendingRequest> rivals = new ArrayList<>();
    for (GroupWrites group : backend.parts(last).keySet()) {
      PendingRequest rival = group.arbiter().tail().lastWriter(key -> true);
      if (rival != null) {
        rivals.add(rival);
      }
    }
    return endOf(rivals);
  }

  private CompletableFuture<Boolean> endOf(List<PendingRequest> rivals) {
    CompletableFuture<Boolean> ended =
        CompletableFuture.allOf(
                rivals.stream().map(PendingRequest::ended).toArray(CompletableFuture<?>[]::new))
            .thenApply(all -> true);
    long nanos = Math.min(MAX_WAIT_NANOS, deadline.remainingNanos() / 4);
    return deadline.ticker().completeOnTimeout(ended, false, nanos, TimeUnit.NANOSECONDS);
  }

  /** The run submits nothing. Any thread. */
  void leave() {
    Turns.Turn own = turn;
    if (own != null) {
      own.leave();
    }
  }

  /** The call will run no body any more. Any thread. */
  void giveUp() {
    isGivenUp = true;
    leave();
  }
}
