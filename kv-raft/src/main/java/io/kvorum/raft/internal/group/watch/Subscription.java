// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WatchSubscriber;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. `work` counts the events since a turn last checked: a request, a cancel, an
 * error, a commit, an alarm. The thread that raises the count from 0 queues a turn; a turn leaves
 * only when it takes the count back to 0. So there is one turn at a time, it misses nothing, and a
 * request from inside onNext is no recursion. The count begins at 1, so that the first turn comes
 * after onSubscribe has returned.
 */

/** One subscriber's walk over the commits. The package states its invariants. */
final class Subscription implements Flow.Subscription, Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);

  /** How many steps a turn takes before other subscriptions get their turns. */
  private static final int STEPS_PER_TURN = 256;

  /** Bound while a thread signals a refusal: an onError that subscribes again must not recurse. */
  private static final ScopedValue<Boolean> REFUSING = ScopedValue.newInstance();

  private final LongFunction<CompletableFuture<Long>> whenApplied;
  private final Executor threads;
  private final Consumer<Subscription> whenEnded;
  private final CommitReader reader;
  private final ProgressTimer progress;
  private final Ticker ticker;

  private final AtomicLong demand = new AtomicLong();
  private final AtomicInteger work = new AtomicInteger(1);
  private final AtomicReference<@Nullable Throwable> error = new AtomicReference<>();
  private volatile boolean cancelled;
  private volatile long position; // the reader's, after the last event

  // Confined to the running turn.
  private Flow.@Nullable Subscriber<? super CommitEvent> subscriber; // null: it has ended
  private volatile @Nullable CompletableFuture<Long> waiting; // any thread may look
  private @Nullable CompletableFuture<?> alarm;
  private long skippedTs; // as last reported

  /**
   * @param whenApplied completes once there may be something to deliver at or above a timestamp
   * @param threads where the subscriber is called
   */
  Subscription(
      Flow.Subscriber<? super CommitEvent> subscriber,
      CommitReader reader,
      ProgressTimer progress,
      LongFunction<CompletableFuture<Long>> whenApplied,
      Executor threads,
      Consumer<Subscription> whenEnded,
      Ticker ticker) {
    this.subscriber = subscriber;
    this.reader = reader;
    this.ticker = ticker;
    this.position = reader.position();
    this.progress = progress;
    this.whenApplied = whenApplied;
    this.threads = threads;
    this.whenEnded = whenEnded;
  }

  /**
   * Introduces itself to the subscriber, in the calling thread, then goes to work. If the
   * subscription was ended before, the subscriber hears that in the calling thread, too.
   */
  void start() {
    boolean isRefused = error.get() != null;
    Flow.Subscriber<? super CommitEvent> known = subscriber;
    if (known != null) {
      signal(() -> known.onSubscribe(this));
    }
    if (!isRefused || REFUSING.isBound()) {
      queue();
      return;
    }
    ScopedValue.where(REFUSING, true).run(this);
  }

  @Override
  public void request(long n) {
    StackReserve.checkStep();
    if (n <= 0) {
      end(
          new IllegalArgumentException(
              "request(" + n + "): the demand must be at least 1 (Reactive Streams rule 3.9)"));
      return;
    }
    demand.getAndAccumulate(n, (a, b) -> a + b < 0 ? Long.MAX_VALUE : a + b);
    wake();
  }

  @Override
  public void cancel() {
    StackReserve.checkStep();
    cancelled = true;
    wake();
  }

  /**
   * Ends the subscription with an error, after the event under way; only the first error counts.
   */
  void end(Throwable why) {
    error.compareAndSet(null, why);
    wake();
  }

  /** All commits up to this timestamp were handed out, or are not of its range. Any thread. */
  long position() {
    return position;
  }

  /**
   * Whether the subscription waits for a commit of its range, so that its position is no lag. Any
   * thread.
   */
  boolean isIdle() {
    CompletableFuture<Long> wait = waiting;
    return wait != null && !wait.isDone();
  }

  /** Whether the subscriber has requested more events. Any thread. */
  boolean hasDemand() {
    return demand.get() > 0;
  }

  private void wake() {
    if (work.getAndIncrement() == 0) {
      queue();
    }
  }

  private void queue() {
    try {
      threads.execute(this);
    } catch (RejectedExecutionException e) {
      run(); // the node has closed, so all that is left to do is to say so
    }
  }

  @Override
  public void run() {
    int seen = work.get();
    while (seen != 0) {
      if (!turn()) {
        queue();
        return;
      }
      seen = work.addAndGet(-seen);
    }
  }

  /** Runs one turn; false when work remains. */
  private boolean turn() {
    for (int step = 0; step < STEPS_PER_TURN; step++) {
      Flow.Subscriber<? super CommitEvent> known = subscriber;
      if (known == null || isOver(known)) {
        return true;
      }
      long wanted = demand.get();
      if (wanted == 0) {
        reader.release();
        return true;
      }
      try {
        CommitEvent event = reader.next(wanted);
        reportSkipped(known);
        if (event != null) {
          deliver(known, event);
        } else if (progress.nanosUntilDue(reader.position()) == 0) {
          deliver(known, new CommitEvent(reader.position(), List.of()));
        } else if (reader.isAtEnd()) {
          reader.release();
          position = reader.position();
          awaitMore();
          setAlarm(progress.nanosUntilDue(reader.position()));
          return true;
        }
      } catch (
          IllegalStateException e) { // of an additional group's store, which closes before this one
        error.compareAndSet(null, new UnavailableException(String.valueOf(e.getMessage()), e));
      } catch (Throwable e) {
        error.compareAndSet(null, e);
      }
      position = reader.position(); // after the subscriber was called
    }
    return false;
  }

  private void reportSkipped(Flow.Subscriber<? super CommitEvent> known) {
    if (reader.skippedTs() != skippedTs && !cancelled && known instanceof WatchSubscriber aware) {
      skippedTs = reader.skippedTs();
      signal(() -> aware.onSkipped(skippedTs));
    }
  }

  /* A request that is under way at the same time only adds. */
  private void deliver(Flow.Subscriber<? super CommitEvent> known, CommitEvent event) {
    if (cancelled || error.get() != null) {
      return;
    }
    demand.getAndUpdate(d -> d == Long.MAX_VALUE ? d : d - 1);
    progress.reported(event.commitTs());
    signal(() -> known.onNext(event));
  }

  private boolean isOver(Flow.Subscriber<? super CommitEvent> known) {
    Throwable why = error.get();
    if (!cancelled && why == null) {
      return false;
    }
    subscriber = null;
    cancel(waiting);
    cancel(alarm);
    reader.close();
    whenEnded.accept(this);
    if (!cancelled && why != null) {
      signal(() -> known.onError(why));
    }
    return true;
  }

  private void awaitMore() {
    CompletableFuture<Long> wait = waiting;
    if (wait != null && !wait.isDone()) {
      return; // it still waits for the same
    }
    long position = reader.position();
    if (position == Long.MAX_VALUE) {
      return; // nothing is above it
    }
    wait = whenApplied.apply(position + 1);
    waiting = wait;
    CompletableFuture<Long> _ =
        wait.whenComplete((reached, failure) -> {
          if (failure == null) {
            wake();
          } else if (!(failure instanceof CancellationException)) {
            end(CompletionCause.of(failure)); // the replica of a group stops
          }
        });
  }

  /* At most one alarm at a time: if it comes too early, the turn sets the next alarm. */
  private void setAlarm(long nanos) {
    CompletableFuture<?> set = alarm;
    if (nanos == ProgressTimer.NOTHING || (set != null && !set.isDone())) {
      return;
    }
    set =
        ticker.completeOnTimeout(
            new CompletableFuture<Boolean>(), true, nanos, TimeUnit.NANOSECONDS);
    alarm = set;
    CompletableFuture<Void> _ = set.thenRun(this::wake);
  }

  private static void cancel(@Nullable CompletableFuture<?> future) {
    if (future != null) {
      future.cancel(false);
    }
  }

  /*
   * Rule 2.13: the subscription counts as cancelled, and the failure is logged. An Error is no
   * exception to that: if it left this thread, the turn would never end, and the place would be
   * lost.
   */
  private void signal(ApplicationCode.Call call) {
    if (!ApplicationCode.run(
        LOG, "a watch was cancelled because its subscriber threw an exception", call)) {
      cancelled = true;
    }
  }
}
