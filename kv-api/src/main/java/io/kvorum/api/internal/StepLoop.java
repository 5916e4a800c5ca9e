// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Transaction;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Undeclared;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sizes, repeats and logs the transactions of one long piece of work. The caller keeps the
 * position, and calls {@link #commit} until nothing is left, or uses a {@link StepQueue}. One
 * thread.
 *
 * <p>A transaction outlasts an election by itself, within the store's timeout. Unless the work is
 * {@link #resumable}, a step is repeated only if it has failed in the first half of that timeout.
 * So when the cluster is down, the work fails as soon as a single transaction would.
 */
public final class StepLoop {

  /*
   * A step shrinks inside its call of transact, from one run of the body to the next. A step of a
   * fixed size would lose to hot or expiring rows until its timeout. The second run keeps its size,
   * because a body also runs again when it merely has waited for its turn.
   */

  private static final Logger LOG = LoggerFactory.getLogger(StepLoop.class);
  private static final long LOG_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A step leaves most of the timeout to its commit, and to further runs. */
  private static final int SHARES_OF_TIMEOUT = 8;

  private static final int RUNS_AT_FULL_SIZE = 2;
  private static final int MAX_FAILURES_IN_A_ROW = 6;

  private final ReplicatedKv kv;
  private final StoreInternals node;
  private final String work;
  private final int maxItems;
  private final long maxBytes;
  private final long timeoutNanos;
  private final LongSupplier clock;
  private final long begun;
  private boolean isResumable;
  private Predicate<RuntimeException> isOfOneItem = e -> e instanceof InvalidArgumentException;
  private volatile int size;
  private long items;
  private long logged;
  private volatile long lastCommitTs;
  private boolean hasCommitted;
  private boolean wasRepeated;
  private boolean wasItemTooSlow;

  /**
   * @param work for the log, such as {@code the build of index "a" of table "b"}
   * @param maxBytes a step ends with the item that reaches this
   */
  public StepLoop(ReplicatedKv kv, String work, int maxItems, long maxBytes) {
    this(kv, work, maxItems, maxBytes, () -> System.nanoTime());
  }

  StepLoop(ReplicatedKv kv, String work, int maxItems, long maxBytes, LongSupplier clock) {
    this.kv = kv;
    this.node = StoreInternals.of(kv);
    this.work = work;
    this.maxItems = maxItems;
    this.maxBytes = maxBytes;
    this.timeoutNanos = TimeUnit.NANOSECONDS.convert(node.callTimeout());
    this.clock = clock;
    this.begun = clock.getAsLong();
    this.logged = begun;
    this.size = maxItems;
  }

  /**
   * Declares that each step reads and writes its position in its transaction. A step is then tried
   * six times, however long that takes, and also if its outcome cannot be found.
   */
  public StepLoop resumable() {
    isResumable = true;
    return this;
  }

  /**
   * Names further failures that one item may cause. As after an {@link InvalidArgumentException},
   * the step is halved. So the items before that item commit, and it fails as a step's first item.
   */
  public StepLoop halvingAfter(Predicate<RuntimeException> failure) {
    isOfOneItem = isOfOneItem.or(failure);
    return this;
  }

  /** The most items of the next step, for a caller that lists them outside its transaction. */
  public int size() {
    return size;
  }

  /**
   * Commits one step, and returns the result of the run that has committed. The body may run many
   * times, each time with another {@link Step}, and must not move the caller's position. The
   * listeners of that run are called once, also if its commit becomes known only after the timeout.
   *
   * @throws OutcomeUnknownException if the step may have committed; after any other exception of
   *     the store it has not
   */
  public <T extends @Nullable Object> T commit(BiFunction<Transaction, Step, T> body) {
    checkInterrupt();
    Attempt<T> first = new Attempt<>(body, () -> {});
    return commit(first, () -> kv.transact(first));
  }

  private void checkInterrupt() {
    if (hasCommitted && Thread.currentThread().isInterrupted()) {
      throw new UnavailableException("the thread was interrupted during " + work, null);
    }
  }

  private <T extends @Nullable Object> T commit(Attempt<T> first, Supplier<T> firstCall) {
    Failures failures = new Failures();
    for (boolean isFirst = true; ; isFirst = false) {
      Attempt<T> attempt = isFirst ? first : new Attempt<>(first.body, () -> {});
      RuntimeException failure;
      try {
        return committed(attempt, isFirst ? firstCall.get() : kv.transact(attempt));
      } catch (RuntimeException e) {
        failure = e;
      }
      wasItemTooSlow = attempt.isItemTooSlow;
      Supplier<T> result = attempt.result;
      if (attempt.step != null && attempt.step.isOfUser(failure)) {
        throw failure;
      } else if (failure instanceof OutcomeUnknownException unknown && result != null) {
        if (attempt.isCommitted.get() || resolvesAsCommitted(attempt, unknown, failures)) {
          return committed(attempt, result.get());
        }
      } else if (attempt.isCommitted.get()) {
        throw failure; // of a listener
      } else if (isOfOneItem.test(failure) && attempt.items() > 1) {
        size = attempt.items() / 2;
      } else {
        failures.pauseOrThrow(failure);
        shrink(attempt.items());
      }
    }
  }

  boolean canOverlap() {
    return Aside.isPossibleOn(kv);
  }

  <T extends @Nullable Object> Begun<T> begin(BiFunction<Transaction, Step, T> body) {
    return new Begun<>(body);
  }

  /** A step whose body runs in another thread. It commits only after its release. */
  final class Begun<T extends @Nullable Object> {
    private final CompletableFuture<Boolean> mayCommit = new CompletableFuture<>();
    private final Attempt<T> attempt;
    private final Aside<T> call;

    private Begun(BiFunction<Transaction, Step, T> body) {
      attempt = new Attempt<>(body, this::awaitRelease);
      call = Aside.begin(kv, () -> kv.transact(tx -> isDropped() ? drop() : attempt.apply(tx)));
    }

    /* It gives up while the step before it outlasts an election, to keep its own timeout whole. */
    private void awaitRelease() {
      try {
        boolean _ = Blocking.isDoneWithin(mayCommit, timeoutNanos / SHARES_OF_TIMEOUT);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      mayCommit.complete(false);
      if (isDropped()) {
        var _ = drop();
      }
    }

    private boolean isDropped() {
      return !mayCommit.getNow(true);
    }

    private T drop() {
      throw new CancellationException("the step was dropped");
    }

    void release() {
      checkInterrupt();
      mayCommit.complete(true);
    }

    /** As {@link StepLoop#commit}. */
    T end() {
      if (isDropped()) {
        call.close();
        return commit(attempt.body);
      }
      return commit(attempt, this::outcome);
    }

    /* Only a commit checks the reads. Any other end may stem from a state without the last step. */
    private T outcome() {
      try {
        T result = call.end();
        if (attempt.isCommitted.get()) {
          return result;
        }
      } catch (RuntimeException e) {
        if (e instanceof TryLaterException || attempt.result != null) { // not of the body
          throw e;
        }
      }
      attempt.runs = 0;
      return kv.transact(attempt);
    }

    /** Drops it, unless it was released, and waits for its thread. */
    void close() {
      mayCommit.complete(false);
      call.close();
    }
  }

  /** Makes a read between two steps, and repeats it as a step would be. */
  public <T extends @Nullable Object> T read(Supplier<T> read) {
    Failures failures = new Failures();
    while (true) {
      try {
        return read.get();
      } catch (TryLaterException | KeyLockedException e) {
        failures.pauseOrThrow(e);
      }
    }
  }

  /** The timestamp of the last step that has written; 0 if there is none. */
  public long lastCommitTs() {
    return lastCommitTs;
  }

  /** Whether the body of the last step has run more than once in the call that committed. */
  public boolean wasRepeated() {
    return wasRepeated;
  }

  /** After {@link #commit} has thrown: whether a single item took the whole {@link #timeout}. */
  public boolean wasItemTooSlow() {
    return wasItemTooSlow;
  }

  /** The timeout of each step's transaction. */
  public Duration timeout() {
    return Duration.ofNanos(timeoutNanos);
  }

  /** Logs the end of work whose progress was logged. */
  public void finished() {
    if (logged != begun) {
      log("has finished");
    }
  }

  private RequestOutcome outcomeOf(OutcomeUnknownException unknown, Failures failures) {
    RequestId id = unknown.requestId().orElse(null);
    RequestOutcome outcome = null;
    while (outcome == null) {
      failures.pauseOrThrow(unknown);
      try {
        outcome = id == null ? new RequestOutcome.Forgotten() : kv.outcomeOf(id);
      } catch (TryLaterException e) {
        unknown.addSuppressed(e);
      }
    }
    if (outcome instanceof RequestOutcome.Forgotten && !isResumable) {
      throw unknown;
    }
    return outcome;
  }

  /** False if the step may be repeated. */
  private boolean resolvesAsCommitted(
      Attempt<?> attempt, OutcomeUnknownException unknown, Failures failures) {
    RequestOutcome outcome = outcomeOf(unknown, failures);
    if (outcome instanceof RequestOutcome.Committed done) {
      lastCommitTs = done.commit().timestamp();
      callListeners(requireNonNull(attempt.listeners), done.commit());
      return true;
    } else if (outcome instanceof RequestOutcome.Forgotten && attempt.mayHaveListeners()) {
      LOG.warn(
          "{}: the outcome of a step is no longer known. If the step has committed, its onCommit"
              + " callbacks were skipped",
          work);
    }
    return false;
  }

  /* As transact would have done, had it learnt the outcome in time. */
  private static void callListeners(CommitListeners listeners, Commit commit) {
    Throwable failure = listeners.committed(commit);
    if (failure != null) {
      Undeclared.raise(failure);
    }
  }

  private <T extends @Nullable Object> T committed(Attempt<T> attempt, T result) {
    hasCommitted = true;
    wasRepeated = attempt.runs > 1;
    items += attempt.items();
    long reached = attempt.step != null && attempt.step.isCut() ? attempt.items() : size;
    long grown = attempt.runs == 1 ? 2 * reached : reached + 1 + reached / 8;
    size = (int) Math.max(1, Math.min(maxItems, Math.min(grown, attempt.itemsInTime)));
    if (clock.getAsLong() - logged >= LOG_NANOS) {
      log("is running");
    }
    return result;
  }

  /*
   * The listener must not hold the body. A result may hold its transaction, and the next body that
   * result, so all steps would stay on the heap.
   */
  private void noteCommit(Transaction tx, AtomicBoolean isCommitted) {
    tx.onCommit(commit -> {
      isCommitted.set(true);
      lastCommitTs = commit.timestamp();
    });
  }

  private void shrink(int failedItems) {
    if (failedItems > 0) {
      size = Math.max(1, Math.min(size, failedItems / 4));
    }
  }

  private void log(String state) {
    logged = clock.getAsLong();
    long seconds = TimeUnit.NANOSECONDS.toSeconds(logged - begun);
    LOG.info("{} {}: {} items in {} s", work, state, items, seconds);
  }

  /** One call of transact. Its fields describe the last run of the body. */
  private final class Attempt<T extends @Nullable Object> implements Function<Transaction, T> {
    private final BiFunction<Transaction, Step, T> body;
    private final Runnable awaitTurn;
    private final AtomicBoolean isCommitted = new AtomicBoolean();
    private int runs;
    private @Nullable Step step;
    private @Nullable Supplier<T> result;
    private @Nullable CommitListeners listeners;
    private long itemsInTime;
    private boolean isItemTooSlow;

    Attempt(BiFunction<Transaction, Step, T> body, Runnable awaitTurn) {
      this.body = body;
      this.awaitTurn = awaitTurn;
    }

    @Override
    public T apply(Transaction tx) {
      if (++runs > RUNS_AT_FULL_SIZE) {
        shrink(items());
      }
      Step room = new Step(size, maxBytes, timeoutNanos / SHARES_OF_TIMEOUT, clock, awaitTurn);
      step = room;
      result = null;
      noteCommit(tx, isCommitted);
      listeners = tx.internals();
      try {
        T returned = body.apply(tx, room);
        itemsInTime = room.itemsInTime();
        awaitTurn.run();
        result = () -> returned;
        return returned;
      } finally {
        isItemTooSlow = room.items() == 1 && room.nanos() >= timeoutNanos;
      }
    }

    /** Besides the one of the loop. */
    boolean mayHaveListeners() {
      return requireNonNull(listeners).listenerCount() > 1;
    }

    int items() {
      return step == null ? 0 : step.items();
    }
  }

  /** The failures of one step or read. */
  private final class Failures {
    private final long first = clock.getAsLong();
    private int count;

    void pauseOrThrow(RuntimeException failure) {
      long pause = failure instanceof TryLaterException later ? later.retryAfter().toNanos() : 0;
      boolean isLate = !isResumable && clock.getAsLong() - first + pause >= timeoutNanos / 2;
      if (!mayPass(failure)
          || ++count == MAX_FAILURES_IN_A_ROW
          || isLate
          || node.isClosedForGood()
          || Thread.currentThread().isInterrupted()) {
        throw failure;
      }
      try {
        Blocking.sleep(pause, node::isClosedForGood);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw failure;
      }
    }

    private boolean mayPass(RuntimeException failure) {
      return failure instanceof TryLaterException
          || failure instanceof WriteConflictException
          || failure instanceof KeyLockedException
          || failure instanceof OutcomeUnknownException;
    }
  }
}
