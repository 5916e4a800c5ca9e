// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Blocking;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The events and the final error of a feed's watch. It asks for one event at a time, so only the
 * last event can exceed its limits. Thread-safe.
 */
final class FeedInbox implements Flow.Subscriber<CommitEvent>, AutoCloseable {

  static final int MAX_EVENTS = 16;
  static final long MAX_BYTES = 1 << 20;

  /** The memory of a change, besides its key and value. */
  private static final long CHANGE_BYTES = 64;

  private final BlockingQueue<Object> signals = new LinkedBlockingQueue<>();
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();

  // guarded by this; of the events that were not handled yet
  private int events;
  private long bytes;

  /** The next {@link CommitEvent}, or the error; null if none comes in time. */
  @Nullable Object poll(Duration timeout) throws InterruptedException {
    return signals.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Frees the place of an event. */
  void handled(CommitEvent event) {
    boolean resumes;
    synchronized (this) {
      boolean wasFull = isFull();
      events--;
      bytes -= bytesOf(event);
      resumes = wasFull && !isFull();
    }
    if (resumes) {
      Blocking.join(subscription).request(1);
    }
  }

  private synchronized boolean isFull() {
    return events >= MAX_EVENTS || bytes >= MAX_BYTES;
  }

  private static long bytesOf(CommitEvent event) {
    return event.changes().stream().mapToLong(change -> CHANGE_BYTES + bytesOf(change)).sum();
  }

  private static long bytesOf(Change change) {
    return switch (change) {
      case Change.Put put -> (long) put.key().length + put.value().length;
      case Change.PutLarge put -> put.key().length;
      case Change.Delete delete -> delete.key().length;
      case Change.DeletePrefix deletePrefix -> deletePrefix.prefix().length;
    };
  }

  @Override
  public void onSubscribe(Flow.Subscription given) {
    subscription.complete(given);
    given.request(1);
  }

  @Override
  public void onNext(CommitEvent event) {
    boolean goesOn;
    synchronized (this) {
      events++;
      bytes += bytesOf(event);
      goesOn = !isFull();
    }
    signals.add(event);
    if (goesOn) {
      Blocking.join(subscription).request(1);
    }
  }

  @Override
  public void onError(Throwable error) {
    signals.add(error);
  }

  @Override
  public void onComplete() {} // a watch never completes

  @Override
  public void close() {
    var _ = subscription.thenAccept(Flow.Subscription::cancel);
  }
}
