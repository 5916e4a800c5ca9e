// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.ManagedFuture;
import io.kvorum.api.internal.lock.LeaseLog.Loss;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.StepResult;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A request for a lock, from its first step until the lock is released or the request is abandoned.
 */
final class Claim extends Entry {

  /**
   * The arguments of the caller.
   *
   * @param permits how many seats the lock has
   * @param longestWait zero for a single attempt
   */
  record LockRequest(
      String lock, int permits, String holder, Duration longestWait, Purpose purpose) {}

  enum Purpose {
    LOCK,
    /** The caller does not see the exception of a busy lock. */
    TRY,
    /** The caller stands by, which is no sign of trouble. */
    ELECTION
  }

  /** How long the exception of a busy lock waits for the names of the holders. */
  private static final Duration HOLDERS_TIMEOUT = Duration.ofSeconds(1);

  private final LockRequest request;
  private final Executor answers;
  private final long begun = System.nanoTime();
  private final CompletableFuture<HeldLock> result = new ManagedFuture<>();

  private @Nullable Future<?> alarm;
  private @Nullable HeldLock lock;

  /** Set while the claim counts as a waiter. */
  private @Nullable Runnable endCount;

  /** The timestamp of the claim's ticket; 0 while it has had none. */
  private long since;

  /**
   * Set while the claim is known to be in the queue: a later hand-over then needs no confirmation.
   */
  private @Nullable Validity queued;

  private long queuedTs;

  /**
   * The last hand-over that the watch has reported, possibly before the step that queued the claim
   * has ended.
   */
  private @Nullable StepResult handover;

  /** The last failure of a step, if none has succeeded since. */
  private @Nullable RuntimeException trouble;

  /**
   * @param answers completes the result
   */
  Claim(LeaseRenewer renewer, LockRequest request, Executor answers) {
    super(
        renewer,
        request.purpose() == Purpose.ELECTION
            ? LockKeys.ofCandidate(renewer.nextId())
            : renewer.nextId());
    this.request = request;
    this.answers = answers;
  }

  /** The lock, or the error. Cancel the future to abandon the claim. Any thread. */
  CompletableFuture<HeldLock> result() {
    return result;
  }

  LockRequest request() {
    return request;
  }

  void start() {
    if (waits()) {
      renewer.handovers.add(id, granted -> renewer.run(() -> handedOver(granted)));
      alarm = renewer.later(request.longestWait().toNanos(), this::waitIsOver);
    }
    var _ =
        result.whenComplete((held, why) -> {
          if (why != null) {
            renewer.run(this::giveBack);
          }
        });
    renewer.send(this);
  }

  /** Whether the claim waits in the queue of its lock. */
  boolean isQueued() {
    return lock == null && queued != null;
  }

  private boolean waits() {
    return !request.longestWait().isZero();
  }

  @Override
  KeyRange keys() {
    return LockKeys.ALL;
  }

  @Override
  LeaseStep stay() {
    return lock == null
        ? new LeaseStep.Acquire(
            id, request.lock(), request.permits(), request.holder(), waits(), since)
        : new LeaseStep.Keep(id, request.lock(), request.permits(), lock.seat());
  }

  @Override
  LeaseStep leave() {
    return new LeaseStep.Release(id, request.lock(), request.permits(), since);
  }

  // ---- answers -------------------------------------------------------------------------------

  @Override
  void answered(StepResult answer, Validity validity) {
    trouble = null;
    switch (answer.kind()) {
      case HELD -> held(answer, validity);
      case WAITING -> waiting(answer.timestamp(), validity);
      case BUSY -> {
        renewer.remove(this);
        fail(busy());
      }
      default -> lose(Loss.REVOKED);
    }
  }

  @Override
  void mayHave(StepResult answer) {
    since = answer.kind() == StepResult.Kind.WAITING ? answer.timestamp() : since;
  }

  private void held(StepResult answer, Validity validity) {
    if (lock != null) {
      lock.validFor(validity);
    } else if (validity.hasEnded()) {
      trouble =
          new UnavailableException(
              "cannot acquire the lock: it was granted too late, and its lease may already have"
                  + " expired; try again",
              null);
      queued = null;
      renewer.send(this);
      failed(trouble);
    } else if (!validity.lasts()) { // the host may have been suspended since the grant
      queued = null;
      renewer.send(this);
    } else {
      HeldLock held = new HeldLock(this, answer.seat(), answer.timestamp(), validity);
      lock = held;
      stopWaiting();
      answers.execute(() -> {
        if (!result.complete(held)) {
          renewer.run(this::giveBack);
        }
      });
    }
  }

  private void waiting(long ticketTs, Validity validity) {
    since = ticketTs;
    if (lock != null) {
      lose(Loss.REVOKED);
      return;
    }
    queued = validity;
    queuedTs = validity.commitTs();
    if (handover != null && handover.timestamp() >= queuedTs) {
      handedOver(handover);
    } else if (isWaitOver()) {
      giveUp(busy());
    } else {
      if (endCount == null && request.purpose() == Purpose.LOCK) {
        endCount = renewer.countWaiter();
      }
      if (!isAttached) {
        renewer.handovers.addUnattached(id, request.lock(), () -> renewer.run(this::seatIsFree));
      }
      renewer.handovers.follow(renewer.kv, queuedTs);
    }
  }

  private void handedOver(StepResult granted) {
    handover = granted;
    if (queued == null || lock != null || isLeaving || granted.timestamp() < queuedTs) {
      return;
    } else if (isAttached) {
      held(granted, queued);
    } else {
      queued = null;
      renewer.send(this); // a transaction has written the seat, with a time to live of its own
    }
  }

  private void seatIsFree() {
    if (queued != null && !isAttached) {
      queued = null;
      renewer.send(this);
    }
  }

  @Override
  void failed(RuntimeException why) {
    trouble = why;
    if (lock != null) {
      return; // the validity of the lock decides
    }
    boolean isFirstLook = since == 0;
    if (!renewer.mayPass(why) || (isFirstLook && why instanceof DiskFullException)) {
      giveUp(why instanceof OutcomeUnknownException ? LeaseRenewer.nothingDone(why) : why);
    } else if (isWaitOver() && (!isFirstLook || renewer.isTimedOut(begun))) {
      giveUp(LeaseRenewer.nothingDone(why));
    }
  }

  @Override
  void detached(boolean hasExpired) {
    queued = null;
    if (lock != null && hasExpired) {
      lose(Loss.EXPIRED);
    } else if (lock != null) {
      lock.freeze();
    }
  }

  // ---- time ----------------------------------------------------------------------------------

  @Override
  void tick() {
    if (lock != null && !lock.mayBeHeld()) {
      lose(Loss.NOT_RENEWED);
    } else if (lock == null && renewer.hasStopped()) {
      giveUp(new UnavailableException("the replica has stopped", trouble));
    } else if (lock == null && since == 0 && isWaitOver() && renewer.isTimedOut(begun)) {
      fail(new UnavailableException("the store did not answer in time", renewer.trouble()));
      giveBack();
    } else if (lock == null && queued != null) {
      renewer.handovers.follow(renewer.kv, queued.commitTs());
    }
  }

  private boolean isWaitOver() {
    return System.nanoTime() - begun >= request.longestWait().toNanos();
  }

  /* The first attempt continues until it has a response, however short the wait is. */
  private void waitIsOver() {
    if (lock != null) {
      return;
    } else if (trouble != null) {
      failed(trouble);
    } else if (queued != null && queued.hasEnded()) {
      giveUp(new UnavailableException("the store could not be reached", renewer.trouble()));
    } else if (since != 0) {
      giveUp(busy());
    }
  }

  private LockBusyException busy() {
    return new LockBusyException(request.lock(), request.longestWait());
  }

  // ---- ends ----------------------------------------------------------------------------------

  /* The caller gets the error once nothing is left of the claim. */
  private void giveUp(RuntimeException why) {
    if (!isLeaving) {
      var _ = left.thenRun(() -> fail(why));
      giveBack();
    }
  }

  private void fail(RuntimeException why) {
    stopWaiting();
    CompletableFuture<RuntimeException> told =
        why instanceof LockBusyException && request.purpose() != Purpose.TRY
            ? busyWithHolders().exceptionally(unread -> why)
            : CompletableFuture.completedFuture(why);
    var _ = told.thenAcceptAsync(result::completeExceptionally, answers);
  }

  private CompletableFuture<RuntimeException> busyWithHolders() {
    KeyRange seats = LockKeys.seats(request.lock());
    return LeaseRenewer.caught(
            () -> renewer.kv.withTimeout(HOLDERS_TIMEOUT).scanAsync(seats, request.permits()))
        .thenApply(
            found -> new LockBusyException(request.lock(), request.longestWait(), holders(found)));
  }

  private static List<String> holders(List<KeyValue> seats) {
    return seats.stream()
        .map(entry -> Seat.decode(entry.value()))
        .filter(Objects::nonNull)
        .filter(seat -> !seat.isFree() && !seat.holder().isEmpty())
        .map(Seat::holder)
        .distinct()
        .toList();
  }

  private void lose(Loss loss) {
    if (lock != null && lock.lose()) {
      renewer.noteLoss(loss, request.lock());
    }
    giveBack();
  }

  /** Takes the seat or ticket out of the store. */
  void giveBack() {
    stopWaiting();
    renewer.leave(this);
  }

  private void stopWaiting() {
    queued = null;
    renewer.handovers.remove(id);
    if (endCount != null) {
      endCount.run();
      endCount = null;
    }
    if (alarm != null) {
      alarm.cancel(false);
    }
  }

  @Override
  void close() {
    if (lock == null) {
      giveUp(new UnavailableException("the lease was closed", null));
    } else {
      var _ = lock.lose(); // before the commit that releases the lock
      giveBack();
    }
  }
}
