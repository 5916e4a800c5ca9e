// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The events of one watch, as text, for a test that waits for them with a timeout. */
final class EventQueue implements Flow.Subscriber<CommitEvent>, AutoCloseable {

  private static final long PATIENCE_SECONDS = 30;

  private final LinkedBlockingQueue<CommitEvent> events = new LinkedBlockingQueue<>();
  private final long asked;
  private volatile Flow.@Nullable Subscription subscription;
  private volatile @Nullable Throwable error;
  private volatile boolean isClosed;
  private long lastTs;

  private EventQueue(long asked, long afterTs) {
    this.asked = asked;
    this.lastTs = afterTs;
  }

  /** Opens a watch, and requests {@code asked} events. */
  static EventQueue of(ReplicatedKv kv, KeyRange range, long afterTs, long asked) {
    return of(kv.watch(range, afterTs), afterTs, asked);
  }

  /** Subscribes to a watch that begins after a timestamp, and requests {@code asked} events. */
  static EventQueue of(Flow.Publisher<CommitEvent> watch, long afterTs, long asked) {
    EventQueue queue = new EventQueue(asked, afterTs);
    watch.subscribe(queue);
    return queue;
  }

  /** The next events. */
  List<String> take(int count) {
    return take(count, changes -> changes);
  }

  /** The next events, each with its changes sorted. */
  List<String> takeSorted(int count) {
    return take(count, Stream::sorted);
  }

  private List<String> take(int count, UnaryOperator<Stream<String>> order) {
    List<String> taken = new ArrayList<>();
    try {
      while (taken.size() < count) {
        CommitEvent event = events.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
        if (event == null) {
          throw new AssertionError(
              "only " + taken + " of " + count + " events arrived; error: " + error);
        }
        lastTs = event.commitTs();
        taken.add(
            lastTs
                + order
                    .apply(event.changes().stream().map(EventQueue::text))
                    .collect(Collectors.joining()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
    return taken;
  }

  boolean isEmpty() {
    return events.isEmpty();
  }

  /** The timestamp of the last event that was taken. */
  long lastTs() {
    return lastTs;
  }

  void request(long n) {
    Flow.Subscription known = subscription;
    if (known != null) {
      known.request(n);
    }
  }

  /** Cancels the watch, also if its subscription has yet to arrive. */
  @Override
  public void close() {
    isClosed = true;
    Flow.Subscription known = subscription;
    if (known != null) {
      known.cancel();
    }
  }

  @Override
  public void onSubscribe(Flow.Subscription given) {
    subscription = given;
    if (isClosed) {
      given.cancel();
    } else {
      given.request(asked);
    }
  }

  @Override
  public void onNext(CommitEvent event) {
    events.add(event);
  }

  @Override
  public void onError(Throwable why) {
    error = why;
  }

  @Override
  public void onComplete() {
    error = new AssertionError("the watch completed unexpectedly");
  }

  private static String text(Change change) {
    return switch (change) {
      case Change.Put put -> " " + Expect.text(put.key()) + "=" + Expect.text(put.value());
      case Change.PutLarge put -> " " + Expect.text(put.key()) + "=large of " + put.length();
      case Change.Delete delete -> " -" + Expect.text(delete.key());
      case Change.DeletePrefix deletePrefix -> " -" + Expect.text(deletePrefix.prefix()) + "*";
    };
  }
}
