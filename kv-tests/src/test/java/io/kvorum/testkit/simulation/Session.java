// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.ConflictException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.simulation.Callers.Caller;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one action through one caller. It draws each call's timeout, and judges the call's
 * duration and the type of its exception. {@code -Dkvorum.simulation.calls=true} puts every call
 * into the timeline.
 */
final class Session {

  static final Duration LONG_TIMEOUT = Duration.ofSeconds(8);

  static final String STAYS_BEHIND = "neither catches up nor fails";

  /** With this share of short timeouts, each call has about the time of a commit over groups. */
  static final int HASTY = 100;

  /** A turn and a reservation each last one second at most. */
  private static final long QUIET_CALL_NANOS = 3 * SECOND;

  /** A call may end this long after its timeout. */
  private static final long GRACE_NANOS = 5 * SECOND;

  private static final long CATCH_UP_NANOS = 60 * SECOND;

  private static final boolean ALL_CALLS = Boolean.getBoolean("kvorum.simulation.calls");

  private final Load load;
  private final Caller caller;
  private final int shortTimeoutPercent;
  private @Nullable RuntimeException lastFailure;
  private boolean meetsPlainWrites;

  Session(Load load, Caller caller, int shortTimeoutPercent) {
    this.load = load;
    this.caller = caller;
    this.shortTimeoutPercent = shortTimeoutPercent;
  }

  /** The store, for watches, leases and mirrors. */
  ReplicatedKv kv() {
    return caller.kv.withTimeout(LONG_TIMEOUT);
  }

  String name() {
    return caller.process.name();
  }

  SimProcess process() {
    return caller.process;
  }

  /** An object that lives as long as this caller, or the load. The first call makes it. */
  @SuppressWarnings("unchecked") // a name has one type
  <T> T kept(String name, Supplier<T> maker) {
    Object kept = caller.kept.get(name);
    if (kept == null) {
      T made = maker.get();
      kept = caller.kept.putIfAbsent(name, made); // the maker may have waited
      if (kept == null) {
        kept = made;
      } else {
        Caller.close(made);
      }
    }
    return (T) kept;
  }

  /** The lease of this caller. */
  Lease lease() {
    return kept("lease", this::openLease);
  }

  /** A new lease, which either the log or its own transactions keep. */
  Lease openLease() {
    boolean isGuarded = load.random.nextInt(3) == 0;
    Duration timeToLive = Duration.ofSeconds(load.oneOf(1, 3, 4, 10, 16));
    Lease lease = Lease.open(isGuarded ? kv().guardedBy(any -> {}) : kv(), timeToLive);
    if (isGuarded || timeToLive.toSeconds() < 4) {
      load.exposedLeases.add(lease);
    }
    return lease;
  }

  boolean isGone() {
    return caller.isGone;
  }

  @Nullable RuntimeException lastFailure() {
    return lastFailure;
  }

  boolean hasCrashed() {
    return caller.hasCrashed;
  }

  /** Whether this caller can read a range. One node may be cut off for good. Any process. */
  boolean canRead(KeyRange range) {
    return !caller.isGone
        && caller
            .process
            .spawn("load", () -> kv().scan(range, Integer.MAX_VALUE))
            .thenApply(entries -> true)
            .exceptionally(failed -> false)
            .join();
  }

  /**
   * Waits for something that follows a range through this caller, as long as the caller can read
   * the range. Fails the seed after a minute, even if commits were lost. Any process.
   */
  void awaitFollower(String what, KeyRange range, BooleanSupplier hasCaughtUp) {
    long end = load.kernel.nanos() + CATCH_UP_NANOS;
    while (!hasCaughtUp.getAsBoolean() && canRead(range)) {
      if (load.kernel.nanos() > end) {
        throw new AssertionError(what + " at " + name() + " " + STAYS_BEHIND);
      }
      load.kernel.sleep(200 * MILLI);
    }
  }

  /** Whether a long action should continue. */
  boolean goesOn() {
    return load.isRunning() && !caller.isGone;
  }

  /** Whether this caller has had no excuse for a failure since the given moment. */
  boolean isQuietSince(long nanos) {
    return load.isQuietSince(nanos) && !caller.isGone;
  }

  private boolean mustBeServed(long began, Starvation.Call losses) {
    return isQuietSince(began) && !losses.isExcused(meetsPlainWrites);
  }

  /** A reservation delays plain writes only once, so this action's transactions may keep losing. */
  void meetPlainWrites() {
    meetsPlainWrites = true;
  }

  /**
   * Makes a call.
   *
   * @throws OutcomeUnknownException also if the caller has crashed or failed
   * @throws KvException otherwise a refusal: nothing has changed
   */
  <T extends @Nullable Object> T call(String name, Function<ReplicatedKv, T> call) {
    boolean isShort = load.random.nextInt(100) < shortTimeoutPercent;
    long millis = isShort ? 1 + load.random.nextInt(longestShortMillis()) : LONG_TIMEOUT.toMillis();
    long began = load.kernel.nanos();
    long paused = heldUpNanos();
    Starvation.Call losses = load.starvation.begin(caller.process);
    Future<?> alarm = isQuietSince(began) ? failIfSlow(name, losses, began) : null;
    if (alarm != null) {
      load.quietCalls.add(alarm);
    }
    RuntimeException failure = null;
    try {
      return guarded(name, () -> call.apply(caller.kv.withTimeout(Duration.ofMillis(millis))));
    } catch (RuntimeException e) {
      failure = e;
      lastFailure = e;
      throw e;
    } finally {
      losses.end();
      if (alarm != null) {
        alarm.cancel(false);
        load.quietCalls.removeIf(Future::isDone);
      }
      long took = load.kernel.nanos() - began - (heldUpNanos() - paused);
      judge(name, losses, began, took, millis, failure);
    }
  }

  private long heldUpNanos() {
    return caller.process.pausedNanos() + caller.process.stalledNanos();
  }

  private int longestShortMillis() {
    return shortTimeoutPercent == HASTY ? 12 : load.oneOf(5, 30, 500);
  }

  private Future<?> failIfSlow(String name, Starvation.Call losses, long began) {
    return caller.process.after(
        QUIET_CALL_NANOS,
        () -> {
          if (mustBeServed(began, losses)) {
            throw new AssertionError(
                name()
                    + ": "
                    + name
                    + " has waited for "
                    + Duration.ofNanos(QUIET_CALL_NANOS)
                    + ", although there was no fault");
          }
        });
  }

  /** As {@link #call}, for a call that returns a future. */
  <T extends @Nullable Object> T await(
      String name, Function<ReplicatedKv, CompletableFuture<T>> call) {
    // A dependent action needs a thread of the library, which a plain wait does not.
    return switch (load.random.nextInt(4)) {
      case 0 -> call(name, kv -> get(call.apply(kv), load.random.nextBoolean()));
      case 1 -> call(name, kv -> join(call.apply(kv)));
      default -> call(name, kv -> join(call.apply(kv).thenApply(result -> result)));
    };
  }

  private static <T extends @Nullable Object> T get(Future<T> future, boolean isTimed) {
    try {
      return isTimed ? future.get(1, TimeUnit.HOURS) : future.get();
    } catch (ExecutionException | InterruptedException | TimeoutException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /** As {@link #call}, for a call that has a bound of its own, or may wait for other users. */
  <T extends @Nullable Object> T guarded(String name, Supplier<T> call) {
    load.kernel.count("call " + name);
    T result;
    try {
      result = call.get();
    } catch (RuntimeException e) {
      throw expected(name, e);
    }
    if (caller.hasCrashed) {
      throw new OutcomeUnknownException("the caller has crashed", null);
    }
    return result;
  }

  static <T extends @Nullable Object> T join(CompletableFuture<T> future) {
    try {
      return future.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private KvException expected(String name, RuntimeException e) {
    load.kernel.count("load: " + e.getClass().getSimpleName());
    if (caller.hasCrashed || e instanceof StoreFailedException) {
      return new OutcomeUnknownException("the caller has crashed or failed: " + e, e);
    } else if (e instanceof ReadTimestampCompactedException) {
      load.check(load.forgets(), () -> name + " ends within the retention: " + e);
      return new UnavailableException(e.toString(), e);
    } else if (e instanceof TryLaterException
        || e instanceof ConflictException
        || e instanceof OutcomeUnknownException) {
      return (KvException) e;
    }
    throw new AssertionError(name + " has thrown " + e, e);
  }

  private void judge(
      String name,
      Starvation.Call losses,
      long began,
      long took,
      long timeoutMillis,
      @Nullable RuntimeException failure) {
    boolean isLong = timeoutMillis == LONG_TIMEOUT.toMillis();
    boolean isUnserved =
        failure != null
            && isLong
            && !(failure instanceof OverloadedException && load.limits.areTight())
            && !(failure.getCause() instanceof ReadTimestampCompactedException);
    String broken = null;
    if (took > timeoutMillis * MILLI + GRACE_NANOS && !caller.hasCrashed) {
      broken = "long after its timeout";
    } else if (mustBeServed(began, losses) && isUnserved) {
      broken = "although there was no fault";
    }
    if (ALL_CALLS || broken != null || (isUnserved && took > QUIET_CALL_NANOS)) {
      String end = failure == null ? "returned" : "ended with " + failure;
      String line = name + " " + end + " after " + took / MILLI + " of " + timeoutMillis + " ms";
      load.kernel.remark(line);
      if (broken != null) {
        load.kernel.fail(new AssertionError(name() + ": " + line + ", " + broken, failure));
      }
    }
  }
}
