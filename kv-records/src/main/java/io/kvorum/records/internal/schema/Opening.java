// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import io.kvorum.api.CodecException;
import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.RetryLoop;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.DuplicateKeyException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a table or queue that depends on its stored schema, and so exists only once the store
 * has answered. Thread-safe.
 */
public final class Opening<T> {

  private static final Logger LOG = LoggerFactory.getLogger(Opening.class);

  private final String subject;
  private final Duration callTimeout;
  private final BooleanSupplier isStoreClosed;

  /** Released by the result, or by the first failure that is not an outage. */
  private final CountDownLatch answered = new CountDownLatch(1);

  private volatile @Nullable T result;
  private volatile long openedAtNanos;
  private volatile @Nullable Throwable failure;

  private Opening(String subject, Duration callTimeout, BooleanSupplier isStoreClosed) {
    this.subject = subject;
    this.callTimeout = callTimeout;
    this.isStoreClosed = isStoreClosed;
  }

  public static <T> Opening<T> done(T result) {
    Opening<T> opening = new Opening<>("", Duration.ZERO, () -> false);
    opening.result = result;
    return opening;
  }

  /**
   * Calls {@code open} in a thread of its own until it succeeds or the store is closed.
   *
   * @param kind "table" or "queue"
   */
  public static <T> Opening<T> start(String kind, String name, ReplicatedKv kv, Supplier<T> open) {
    StoreInternals store = StoreInternals.of(kv);
    Opening<T> opening =
        new Opening<>(kind + " \"" + name + "\"", store.callTimeout(), store::isClosedForGood);
    RetryLoop.start("kvorum-open-" + name, kv, loop -> opening.attempt(open, loop));
    return opening;
  }

  private void attempt(Supplier<T> open, RetryLoop loop) {
    try {
      T opened = open.get();
      openedAtNanos = System.nanoTime();
      result = opened;
    } catch (TryLaterException | OutcomeUnknownException | ConflictException outage) {
      failure = outage;
      throw outage;
    } catch (DuplicateKeyException | InvalidArgumentException | CodecException badRows) {
      // Each further attempt would build the index up to the same row, and drop it again.
      failure = badRows;
      LOG.error("{} cannot be opened; correct the cause and restart", subject, badRows);
    } catch (RuntimeException | Error refusal) {
      failure = refusal;
      answered.countDown();
      throw refusal;
    }
    answered.countDown();
    loop.close();
  }

  /** The result, for a call of the table or queue. */
  public T get() {
    T present = result;
    return present != null ? present : await(callTimeout);
  }

  /** Whether a transaction that began before the result existed may still be running. */
  public boolean isRecent() {
    return !callTimeout.isZero() && System.nanoTime() - openedAtNanos < callTimeout.toNanos();
  }

  public T await(Duration wait) {
    Preconditions.between(wait, Duration.ZERO, Duration.ofDays(1), "wait");
    try {
      boolean _ =
          result != null
              || Blocking.on(() ->
                  Blocking.unlessClosed(
                      isStoreClosed,
                      wait.toNanos(),
                      nanos -> answered.await(nanos, TimeUnit.NANOSECONDS)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while waiting for " + subject + " to open", e);
    }
    T present = result;
    if (present != null) {
      return present;
    }
    Throwable cause = failure;
    if (isStoreClosed.getAsBoolean()) {
      throw new UnavailableException(subject + " is not open: its node or client is closed", cause);
    }
    String reason =
        cause == null ? "it is waiting for the store, or for an index build" : cause.getMessage();
    throw new UnavailableException(subject + " is not open: " + reason, cause);
  }
}
