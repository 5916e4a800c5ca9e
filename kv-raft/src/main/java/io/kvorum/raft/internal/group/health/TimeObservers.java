// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.api.internal.call.ApplicationCode;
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
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All observers of a replica. While there is none, no call looks at a clock. Thread-safe. */
public final class TimeObservers {

  private static final Logger LOG = LoggerFactory.getLogger(TimeObservers.class);

  private final Ticker ticker;

  private final List<TimeObserver> all = new CopyOnWriteArrayList<>();
  private volatile boolean any;

  public TimeObservers(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Adds an observer, which is notified of operations that begin from now on. */
  public synchronized void add(TimeObserver observer) {
    all.add(observer);
    any = true;
  }

  /** Adds all these observers to the observers of another replica. */
  public void addAllTo(TimeObservers other) {
    all.forEach(other::add);
  }

  /** Removes an observer; it may still be notified of operations in progress. */
  public synchronized void remove(TimeObserver observer) {
    all.remove(observer);
    any = !all.isEmpty();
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
      ended(call, begin, spans, e);
      throw e;
    }
    ended(call, begin, spans, null);
    return result;
  }

  /**
   * Begins a call, and reports how long it took until the future was complete, in the thread that
   * completes it.
   */
  public <T> T timeUntil(Call call, Supplier<T> work, Function<T, CompletableFuture<?>> end) {
    if (!any) {
      return work.get();
    }
    long begin = begin();
    List<Span> spans = started(call, /* isBlocking= */ false);
    T begun;
    try {
      begun = work.get();
    } catch (Throwable e) {
      ended(call, begin, spans, e);
      throw e;
    }
    CompletableFuture<?> unused =
        end.apply(begun).whenComplete((result, error) -> ended(call, begin, spans, error));
    return begun;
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
    tell(
        observer -> {
          if (observer instanceof TransactionObserver tracer) {
            spans.add(0, new Span(tracer, tracer.transactionStarted(isBlocking)));
          }
        });
    return spans;
  }

  private void ended(Call call, long begin, List<Span> spans, @Nullable Throwable error) {
    long nanos = ticker.nanos() - begin;
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    CallOutcome outcome = CallOutcome.of(cause);
    tell(observer -> observer.called(call, outcome, nanos));
    for (Span span : spans) {
      tell(span.observer(), observer -> span.end().accept(cause));
    }
  }

  /** An entry was applied. */
  public void applied(EntryTimes entry) {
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
