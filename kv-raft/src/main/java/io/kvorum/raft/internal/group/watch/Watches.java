// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The watches of a replica, which reads the commits in its own store. Thread-safe. */
public final class Watches extends Subscriptions {

  private final StoreReader store;
  private final AppliedWaiters applied;
  private final LongSupplier epochMillis;
  private final IdleWatches idle;

  /**
   * Threads named after the node; each subscriber can hold up only its own thread.
   *
   * @param epochMillis the clock that the log goes by
   */
  public Watches(
      String node,
      StoredCommits commits,
      AppliedWaiters applied,
      Scheduler scheduler,
      LongSupplier epochMillis) {
    super(node, scheduler);
    this.store = commits.store();
    this.applied = applied;
    this.epochMillis = epochMillis;
    this.idle = new IdleWatches(commits, applied, threads, scheduler);
  }

  /**
   * A publisher of the commits above a timestamp; every subscriber gets all of them.
   *
   * @param progressEvery null: progress is not reported
   */
  public Flow.Publisher<CommitEvent> publisher(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return subscriber -> {
      ProgressTimer progress = new ProgressTimer(progressEvery, afterTs, scheduler::nanos);

      subscribe(
          Objects.requireNonNull(subscriber, "subscriber"),
          afterTs,
          ts -> {
            IdleWatches.Reader reader = idle.reader(range, ts, progress);
            return new Walk(reader, reader::whenNeeded);
          },
          progress);
    };
  }

  /** Whether all watches whose subscribers want events have read up to a timestamp. */
  public boolean haveReached(long ts) {
    return idle.hasReached(ts)
        && open.stream().allMatch(one -> one.isIdle() || !one.hasDemand() || one.position() >= ts);
  }

  /** Whether a watch would miss commits if the watermark rose to this timestamp. */
  public boolean isBehind(long ts) {
    return !idle.hasReached(ts) || hasSlow(ts);
  }

  /** Whether a subscriber, of whichever group, has commits up to this timestamp still to take. */
  public boolean hasSlow(long ts) {
    return open.stream().anyMatch(one -> !one.isIdle() && one.position() < ts);
  }

  /** An empty feed for the idle watches of a client. */
  public IdleWatches.Feed feed() {
    return idle.feed();
  }

  /** How many watches are open, and how far the slowest is behind. */
  public NodeStatistics.Watches now() {
    long newest = applied.lastCommitTs();
    long slowest =
        open.stream()
            .filter(one -> !one.isIdle())
            .mapToLong(Subscription::position)
            .min()
            .orElse(newest);
    return new NodeStatistics.Watches(
        count(), slowest >= newest ? Duration.ZERO : ageOfNext(slowest));
  }

  /* The age of the first commit above a timestamp. */
  private Duration ageOfNext(long timestamp) {
    return RecordedCommit.above(store, timestamp, 1).commits().stream()
        .findFirst()
        .map(next -> epochMillis.getAsLong() - LogTime.millisOf(next.commitTs()))
        .map(millis -> Duration.ofMillis(Math.max(0, millis)))
        .orElse(Duration.ZERO);
  }
}
