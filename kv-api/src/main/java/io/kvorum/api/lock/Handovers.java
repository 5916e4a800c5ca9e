// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.StepResult;
import java.util.Map;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the one claim that a commit gives a seat to. All leases of a node's store share this object
 * and its single watch, which is open only while claims wait. The watch may end at any time: the
 * next renewal reports a hand-over, too. Thread-safe.
 */
final class Handovers {

  /** Guarded by itself. */
  private static final Map<LeaseLog, Handovers> SHARED = new WeakHashMap<>();

  private final ShortLock mutex = new ShortLock();
  private final Map<UUID, Consumer<StepResult>> claims = new ConcurrentHashMap<>();

  private final Map<UUID, Unattached> unattached = new ConcurrentHashMap<>();

  // guarded by mutex
  private @Nullable Watch watch;

  private record Unattached(String lock, Runnable freed) {}

  static Handovers of(LeaseLog log) {
    synchronized (SHARED) {
      return SHARED.computeIfAbsent(log, any -> new Handovers());
    }
  }

  /** Call it before the claim's first step. The listener must not block. */
  void add(UUID claim, Consumer<StepResult> granted) {
    claims.put(claim, granted);
  }

  /**
   * Adds a claim whose ticket the state machine does not see. The state machine deletes a seat
   * instead of handing it to this claim.
   */
  void addUnattached(UUID claim, String lock, Runnable freed) {
    unattached.put(claim, new Unattached(lock, freed));
  }

  void remove(UUID claim) {
    unattached.remove(claim);
    claims.remove(claim);
  }

  /** Makes sure that the hand-overs after this timestamp are reported. */
  void follow(ReplicatedKv kv, long afterTs) {
    Watch opened;
    Watch earlier;
    try (var _ = mutex.hold()) {
      earlier = watch;
      if (earlier != null && earlier.afterTs <= afterTs) {
        return;
      }
      opened = new Watch(afterTs);
      watch = opened;
    }
    if (earlier != null) {
      earlier.cancel();
    }
    try {
      kv.watch(LockKeys.SEATS, afterTs).subscribe(opened);
    } catch (RuntimeException e) {
      opened.onError(e);
    }
  }

  /** Ends the watch if no claim waits. */
  void rest() {
    Watch idle = null;
    try (var _ = mutex.hold()) {
      if (claims.isEmpty()) {
        idle = watch;
        watch = null;
      }
    }
    if (idle != null) {
      idle.cancel();
    }
  }

  private void ended(Watch ended) {
    try (var _ = mutex.hold()) {
      if (watch == ended) {
        watch = null;
      }
    }
  }

  private final class Watch implements Flow.Subscriber<CommitEvent> {

    private final long afterTs;

    // guarded by this
    private Flow.@Nullable Subscription subscription;
    private boolean cancelled;

    Watch(long afterTs) {
      this.afterTs = afterTs;
    }

    @Override
    public synchronized void onSubscribe(Flow.Subscription given) {
      subscription = given;
      if (cancelled) {
        given.cancel();
      } else {
        given.request(Long.MAX_VALUE);
      }
    }

    synchronized void cancel() {
      cancelled = true;
      if (subscription != null) {
        subscription.cancel();
      }
    }

    @Override
    public void onNext(CommitEvent event) {
      for (Change change : event.changes()) {
        if (change instanceof Change.Put put) {
          Seat seat = Seat.decode(put.value());
          Consumer<StepResult> claim = seat == null ? null : claims.get(seat.owner());
          SeatKey key = claim == null ? null : SeatKey.decode(put.key());
          if (seat != null && claim != null && key != null) {
            claim.accept(StepResult.held(seat.owner(), key.number(), event.commitTs()));
          }
        } else if (change instanceof Change.Delete delete && !unattached.isEmpty()) {
          SeatKey key = SeatKey.decode(delete.key());
          unattached.values().stream()
              .filter(claim -> key != null && claim.lock().equals(key.lock()))
              .forEach(claim -> claim.freed().run());
        }
      }
    }

    @Override
    public void onError(Throwable why) {
      ended(this); // a waiting claim opens a new watch at its next tick
    }

    @Override
    public void onComplete() {}
  }
}
