// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A watch that subscribes through one caller after the other, and resumes after its last event. */
final class Watch {

  /** The judge of the events. */
  interface Events {

    /** The watch begins after this timestamp: at first, and when the watermark has passed it. */
    void begin(Session session, long afterTs);

    void next(CommitEvent event);
  }

  private final Load load;
  private final KeyRange range;
  private final Events events;
  private long seen = -1;
  private @Nullable Subscriber current;
  private boolean isBusy;

  Watch(Load load, KeyRange range, Events events) {
    this.load = load;
    this.range = range;
    this.events = events;
  }

  /** Comes to this caller if the watch has ended, and now and then. */
  void tend(Session session) {
    if (load.random.nextInt(current == null || current.session.isGone() ? 3 : 40) == 0) {
      moveTo(session);
    }
  }

  /** Subscribes and returns. The subscription lasts until the next one, or until it fails. */
  void moveTo(Session session) {
    if (isBusy) {
      return;
    }
    isBusy = true;
    try {
      cancel();
      if (seen < 0) {
        long afterTs =
            new AnyCall(session, load.random).readTimestamp(range, ReadOptions.linearizable());
        events.begin(session, afterTs);
        seen = afterTs;
      }
      Subscriber subscriber = new Subscriber(session);
      current = subscriber;
      long afterTs = seen;
      Duration progress = Duration.ofMillis(load.oneOf(0, 0, 300, 2_000));
      boolean _ =
          session.guarded(
              "watch",
              () -> {
                ReplicatedKv kv = session.kv();
                (progress.isZero() ? kv.watch(range, afterTs) : kv.watch(range, afterTs, progress))
                    .subscribe(subscriber);
                return true;
              });
    } finally {
      isBusy = false;
    }
  }

  /**
   * Makes a last write, and follows until the judge has seen it. An open subscription must deliver
   * it, or fail.
   */
  void finish(Session session, Runnable lastWrite, BooleanSupplier hasSeenIt) {
    if (current == null || current.session.isGone()) {
      moveTo(session);
    }
    lastWrite.run();
    BooleanSupplier isDone = () -> !load.isDataKept() || hasSeenIt.getAsBoolean();
    if (current != null) {
      current.session.awaitFollower(
          "the watch of " + range, range, () -> current == null || isDone.getAsBoolean());
    }
    cancel();
    if (!isDone.getAsBoolean()) {
      throw new UnavailableException("the watch of " + range + " has ended", null);
    }
  }

  long seen() {
    return seen;
  }

  private void cancel() {
    Subscriber last = current;
    current = null;
    if (last != null && last.subscription != null) {
      last.process.execute(last.subscription::cancel);
    }
  }

  private final class Subscriber implements Flow.Subscriber<CommitEvent> {
    private final Session session;
    private final SimProcess process = SimProcess.current();
    private final long demand = load.oneOf(1, 1, 3, 1_000_000);
    private final int slowMillis = load.oneOf(0, 0, 0, 30);
    private long asked;
    private Flow.@Nullable Subscription subscription;

    Subscriber(Session session) {
      this.session = session;
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
      if (current == this) {
        ask();
      } else {
        given.cancel();
      }
    }

    @Override
    public void onNext(CommitEvent event) {
      if (current != this || session.hasCrashed()) {
        return;
      }
      load.kernel.count("load: watch events");
      load.check(event.commitTs() > seen, () -> "after " + seen + " a watch delivers " + event);
      seen = event.commitTs();
      events.next(event);
      load.check(--asked >= 0, () -> "a watch delivers more than was asked for");
      if (asked == 0 && slowMillis > 0 && load.isRunning()) {
        process.later(load.random.nextLong(slowMillis * MILLI), this::ask);
      } else if (asked == 0) {
        ask();
      }
    }

    private void ask() {
      asked += demand;
      Objects.requireNonNull(subscription).request(demand);
    }

    @Override
    public void onError(Throwable error) {
      if (current != this) {
        return;
      }
      current = null;
      load.kernel.remark("the watch of " + range + " ends with " + error);
      if (error instanceof ReadTimestampCompactedException) {
        load.kernel.count("rare: the watermark overtakes a watch");
        load.check(load.forgets(), () -> "a watch ends within the retention: " + error);
        seen = -1;
      } else if (!(error instanceof KvException) && !session.hasCrashed()) {
        load.kernel.fail(new AssertionError("a watch has ended with " + error, error));
      }
    }

    @Override
    public void onComplete() {
      load.kernel.fail(new AssertionError("a watch has completed"));
    }
  }
}
