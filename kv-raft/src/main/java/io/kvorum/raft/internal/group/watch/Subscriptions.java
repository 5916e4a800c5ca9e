// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.WatchSubscriber;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.UserThreads;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The open watches of a replica or a client, and the threads that serve them. Thread-safe. */
public class Subscriptions {

  /** How many watches may be open at the same time. */
  public static final int MOST = 10_000;

  private static final int FEW_THREADS = 2;

  /** How many subscribers can wait or be slow before the others wait for them. */
  private static final int MAX_HELD_UP = 1_024;

  final Scheduler scheduler;
  final UserThreads threads;
  final Set<Subscription> open = ConcurrentHashMap.newKeySet();
  private final AtomicInteger count = new AtomicInteger();
  private volatile @Nullable Supplier<KvException> stopped;

  /** With threads named after the node; each subscriber can hold up only its own thread. */
  public Subscriptions(String node, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.threads =
        new UserThreads("kvorum-" + node + "-watch", FEW_THREADS, MAX_HELD_UP + 1, scheduler);
  }

  /**
   * A publisher of the commits of groups that may be several, or on other nodes.
   *
   * @param groups creates, for each subscriber, the set of groups that its watch reads
   */
  public Flow.Publisher<CommitEvent> publisher(
      Supplier<WatchedGroups> groups,
      KeyRange range,
      long afterTs,
      @Nullable Duration progressEvery) {
    return subscriber -> {
      ProgressTimer progress = new ProgressTimer(progressEvery, afterTs, scheduler::nanos);
      subscribe(
          Objects.requireNonNull(subscriber, "subscriber"),
          afterTs,
          ts -> {
            MergedReader reader = new MergedReader(groups.get(), range, ts);
            return new Walk(reader, next -> reader.whenMore(progress.nanosUntilDue(next)));
          },
          progress);
    };
  }

  /**
   * A reader, and how to wait for it.
   *
   * @param whenReached completes once there may be something to deliver at or above a timestamp
   */
  record Walk(CommitReader reader, LongFunction<CompletableFuture<Long>> whenReached) {}

  void subscribe(
      Flow.Subscriber<? super CommitEvent> subscriber,
      long afterTs,
      LongFunction<Walk> walkAfter,
      ProgressTimer progress) {
    StackReserve.check();
    if (subscriber instanceof ShardingWatch watch) {
      subscribe(watch.subscriber(), afterTs, watch.walks(walkAfter, progress), progress);
    } else if (afterTs == 0 && subscriber instanceof WatchSubscriber) {
      OldestReader reader = new OldestReader(walkAfter, progress);
      start(subscriber, new Walk(reader, reader::whenReached), progress);
    } else {
      start(subscriber, walkAfter.apply(afterTs), progress);
    }
  }

  private void start(
      Flow.Subscriber<? super CommitEvent> subscriber, Walk walk, ProgressTimer progress) {
    Subscription subscription =
        new Subscription(
            subscriber,
            walk.reader(),
            progress,
            walk.whenReached(),
            threads,
            this::ended,
            scheduler);
    open.add(subscription);
    if (count.incrementAndGet() > MOST) {
      subscription.end(
          new OverloadedException(
              "cannot open another watch: "
                  + MOST
                  + " watches are open on this replica, which is the limit; cancel one, or use"
                  + " another replica",
              Duration.ofSeconds(1)));
    }
    Supplier<KvException> reason = stopped;
    if (reason != null) {
      subscription.end(reason.get());
    }
    subscription.start();
  }

  private void ended(Subscription subscription) {
    if (open.remove(subscription)) {
      count.decrementAndGet();
    }
  }

  /** Whether the calling thread runs a subscriber. */
  public boolean isOwn() {
    return threads.isOwn();
  }

  /** How many watches are open. */
  public int count() {
    return count.get();
  }

  /** Ends all open and all later watches with this error. Does not wait. */
  public void stop(Supplier<KvException> reason) {
    stopped = reason;
    open.forEach(subscription -> subscription.end(reason.get()));
  }

  /**
   * Waits until no subscriber is called any more; only after {@link #stop}.
   *
   * @return false if a subscriber was still being called when the time had passed
   */
  public boolean awaitEnd(long millis) throws InterruptedException {
    threads.shutdown();
    return threads.awaitTermination(millis, TimeUnit.MILLISECONDS);
  }
}
