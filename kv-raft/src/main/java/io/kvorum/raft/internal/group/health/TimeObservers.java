// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.observe.Call;
import io.kvorum.raft.observe.CallOutcome;
import io.kvorum.raft.observe.EntryTimes;
import io.kvorum.raft.observe.TimeObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All observers of a replica. While there is none, no call looks at a clock. Thread-safe. */
public final class TimeObservers {

  private static final Logger LOG = LoggerFactory.getLogger(TimeObservers.class);

  private final ShortLock lock = new ShortLock();
  private final Ticker ticker;
  private final Consumer<EntryTimes> entries;

  private final List<TimeObserver> all = new CopyOnWriteArrayList<>();
  private volatile boolean any;

  public TimeObservers(Ticker ticker) {
    this(ticker, entry -> {});
  }

  /**
   * @param entries gets the times of each entry, also while there is no observer
   */
  TimeObservers(Ticker ticker, Consumer<EntryTimes> entries) {
    this.ticker = ticker;
    this.entries = entries;
  }

  /** Adds an observer, which is notified of operations that begin from now on. */
  public void add(TimeObserver observer) {
    try (var _ = lock.hold()) {
      all.add(observer);
      any = true;
    }
  }

  /** Removes an observer; it may still be notified of operations in progress. */
  public void remove(TimeObserver observer) {
    try (var _ = lock.hold()) {
      all.remove(observer);
      any = !all.isEmpty();
    }
  }

  /** Makes a call, and reports how long it took. */
  public <T extends @Nullable Object> T time(Call call, Supplier<T> work) {
    if (!any) {
      return work.get();
    }
    long begin = begin();
    List<Span> spans = started(call, /* isBlocking= */ true);
    T result;
    try {
      result = work.get();
    } catch (Throwable e) {
      ended(call, begin, e);
      end(spans, e);
      throw e;
    }
    ended(call, begin, null);
    end(spans, null);
    return result;
  }

  /**
   * Begins a call, and reports how long it took until the future was complete, in the thread that
   * completes it.
   *
   * @param callbacks ends the spans, because a tracer runs handlers of the application
   */
  public <T extends @Nullable Object> CompletableFuture<T> timeAsync(
      Call call, Supplier<CompletableFuture<T>> work, Executor callbacks) {
    if (!any) {
      return work.get();
    }
    long begin = begin();
    List<Span> spans = started(call, /* isBlocking= */ false);
    CompletableFuture<T> begun;
    try {
      begun = work.get();
    } catch (Throwable e) {
      ended(call, begin, e);
      end(spans, e);
      throw e;
    }
    CompletableFuture<?> _ = begun.whenComplete((result, error) -> ended(call, begin, error));
    return spans.isEmpty() ? begun : afterSpans(begun, spans, callbacks);
  }

  private <T extends @Nullable Object> CompletableFuture<T> afterSpans(
      CompletableFuture<T> call, List<Span> spans, Executor callbacks) {
    CompletableFuture<T> traced = new CompletableFuture<>();
    CompletableFuture<?> _ =
        call.handleAsync(
            (result, error) -> {
              end(spans, error);
              return complete(traced, result, error);
            },
            call.isDone() ? Runnable::run : callbacks);
    CompletableFuture<?> _ = traced.handle((result, error) -> complete(call, result, error));
    return traced;
  }

  private static <T extends @Nullable Object> boolean complete(
      CompletableFuture<T> future, T result, @Nullable Throwable error) {
    return error == null ? future.complete(result) : future.completeExceptionally(error);
  }

  /* On a full stack a sound observer would overflow, and be removed. */
  private long begin() {
    StackReserve.check();
    return ticker.nanos();
  }

  /* The last span comes first, because the scopes of a thread close in reverse order. */
  private List<Span> started(Call call, boolean isBlocking) {
    if (call != Call.TRANSACTION) {
      return List.of();
    }
    List<Span> spans = new ArrayList<>();
    tell(observer -> {
      if (observer instanceof TransactionObserver tracer) {
        spans.add(0, new Span(tracer, tracer.transactionStarted(isBlocking)));
      }
    });
    return spans;
  }

  private void ended(Call call, long begin, @Nullable Throwable error) {
    long nanos = ticker.nanos() - begin;
    CallOutcome outcome = CallOutcome.of(causeOf(error));
    tell(observer -> observer.called(call, outcome, nanos));
  }

  private void end(List<Span> spans, @Nullable Throwable error) {
    for (Span span : spans) {
      tell(span.observer(), observer -> span.end().accept(causeOf(error)));
    }
  }

  private static @Nullable Throwable causeOf(@Nullable Throwable error) {
    return error instanceof CompletionException ? error.getCause() : error;
  }

  /** An entry was applied. */
  public void applied(EntryTimes entry) {
    entries.accept(entry);
    if (any) {
      tell(observer -> observer.applied(entry));
    }
  }

  /** The log was fsynced. */
  public void logFsynced(long nanos) {
    if (any) {
      tell(observer -> observer.logFsynced(nanos));
    }
  }

  private void tell(Consumer<TimeObserver> what) {
    for (TimeObserver observer : all) {
      tell(observer, what);
    }
  }

  private void tell(TimeObserver observer, Consumer<TimeObserver> what) {
    if (!ApplicationCode.run(
        LOG, "a TimeObserver threw an exception and was removed", () -> what.accept(observer))) {
      remove(observer);
    }
  }

  private record Span(TimeObserver observer, Consumer<@Nullable Throwable> end) {}
}
