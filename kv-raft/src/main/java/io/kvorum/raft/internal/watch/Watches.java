// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.watch;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.raft.internal.read.AppliedWaiters;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.UserThreads;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** All watches of a node, and the threads that serve them. Thread-safe. */
public final class Watches {

  /** How many may be open at the same time. */
  public static final int MOST = 10_000;

  private static final int FEW_THREADS = 2;

  /** How many subscribers can wait or be slow before the others wait for them. */
  private static final int MOST_HELD_UP = 1_024;

  private final CheckpointableStore store;
  private final AppliedWaiters applied;
  private final LongSupplier epochMillis;
  private final UserThreads threads;
  private final IdleWatches idle;
  private final Set<Subscription> open = ConcurrentHashMap.newKeySet();
  private final AtomicInteger count = new AtomicInteger();

  private volatile @Nullable Supplier<KvException> stopped;

  /**
   * Threads named after the node; each subscriber can hold up one of them, its own.
   *
   * @param epochMillis the clock that the log goes by
   */
  public Watches(
      String node,
      CheckpointableStore store,
      AppliedWaiters applied,
      Scheduler scheduler,
      LongSupplier epochMillis) {
    this.store = store;
    this.applied = applied;
    this.epochMillis = epochMillis;
    this.threads =
        new UserThreads("kvorum-" + node + "-watch", FEW_THREADS, MOST_HELD_UP + 1, scheduler);
    this.idle = new IdleWatches(store, applied, threads);
  }

  /**
   * A publisher of the commits above a timestamp; every subscriber gets all of them.
   *
   * @param progressEvery null: progress is not told
   */
  public Flow.Publisher<CommitEvent> publisher(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return subscriber -> {
      ProgressTimer progress = new ProgressTimer(progressEvery, afterTs, Ticker.SYSTEM::nanos);
      IdleWatches.Reader reader = idle.reader(range, afterTs, progress);
      subscribe(
          Objects.requireNonNull(subscriber, "subscriber"), reader, reader::whenNeeded, progress);
    };
  }

  /**
   * The same over several groups. The watches of this replica serve its subscribers.
   *
   * @param groups makes what tells one subscriber's watch which groups to read
   */
  public Flow.Publisher<CommitEvent> publisher(
      Supplier<WatchedGroups> groups,
      KeyRange range,
      long afterTs,
      @Nullable Duration progressEvery) {
    return subscriber -> {
      WatchedGroups watched = groups.get();
      subscribe(
          Objects.requireNonNull(subscriber, "subscriber"),
          new MergedReader(watched, new WatchedRange(range), afterTs),
          watched::whenReached,
          new ProgressTimer(progressEvery, afterTs, Ticker.SYSTEM::nanos));
    };
  }

  private void subscribe(
      Flow.Subscriber<? super CommitEvent> subscriber,
      CommitReader reader,
      LongFunction<CompletableFuture<Long>> whenReached,
      ProgressTimer progress) {
    Subscription subscription =
        new Subscription(subscriber, reader, progress, whenReached, threads, this::ended);
    open.add(subscription);
    if (count.incrementAndGet() > MOST) {
      subscription.end(
          new OverloadedException(
              MOST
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

  /** How many are open. */
  public int count() {
    return count.get();
  }

  /** How many are open, and how far the slowest is behind. */
  public NodeStatistics.Watches now() {
    long newest = applied.lastCommitTs();
    long slowest =
        open.stream()
            .filter(one -> !one.isIdle())
            .mapToLong(Subscription::position)
            .min()
            .orElse(newest);
    return new NodeStatistics.Watches(
        count.get(), slowest >= newest ? Duration.ZERO : ageOfNext(slowest));
  }

  /* Of the first commit above a timestamp. */
  private Duration ageOfNext(long timestamp) {
    return RecordedCommit.above(store, timestamp, 1).commits().stream()
        .findFirst()
        .map(next -> epochMillis.getAsLong() - LogTime.millisOf(next.commitTs()))
        .map(millis -> Duration.ofMillis(Math.max(0, millis)))
        .orElse(Duration.ZERO);
  }

  /** Ends those that are open, and every later one, with this error. Does not wait. */
  public void stop(Supplier<KvException> reason) {
    stopped = reason;
    open.forEach(subscription -> subscription.end(reason.get()));
  }

  /**
   * Waits until no subscriber is called any more; only after {@link #stop}.
   *
   * @return false if one still was when the time had passed
   */
  public boolean awaitEnd(long millis) throws InterruptedException {
    threads.shutdown();
    return threads.awaitTermination(millis, TimeUnit.MILLISECONDS);
  }
}
