// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber of the first group whose watch goes on over all groups once that group has routes.
 * Its subscription reads through {@link #walks}.
 */
public record ShardingWatch(
    Flow.Subscriber<? super CommitEvent> subscriber, KeyRange range, Routes routes)
    implements Flow.Subscriber<CommitEvent> {

  /** The routes of the first group, which it may not have yet. */
  public interface Routes {

    /** False only if the group was the whole store in all that was read, up to a timestamp. */
    boolean isSharded(long seenTs);

    /** Completes a wait early, when the group gets routes. */
    void wakeWhenSharded(CompletableFuture<Long> wait);

    /**
     * Once the group has routes: the group alone has all commits up to this timestamp. May wait.
     */
    long shardedAt();

    /** Once the group has routes: the groups of a range. May wait. */
    WatchedGroups groups(KeyRange range);
  }

  @Override
  public void onSubscribe(Flow.Subscription subscription) {
    subscriber.onSubscribe(subscription);
  }

  @Override
  public void onNext(CommitEvent event) {
    subscriber.onNext(event);
  }

  @Override
  public void onError(Throwable why) {
    subscriber.onError(why);
  }

  @Override
  public void onComplete() {
    subscriber.onComplete();
  }

  /** Takes the place of the walks over the group alone. The result does not keep the subscriber. */
  LongFunction<Subscriptions.Walk> walks(
      LongFunction<Subscriptions.Walk> alone, ProgressTimer progress) {
    KeyRange keys = range;
    Routes source = routes;
    return afterTs -> {
      Reader reader = new Reader(keys, source, alone.apply(afterTs), progress);
      return new Subscriptions.Walk(reader, reader::whenReached);
    };
  }

  /** Checks for the routes after each read, and drops the result of the read if routes exist. */
  static final class Reader implements CommitReader { // it must not keep the subscriber
    private final KeyRange range;
    private final ProgressTimer progress;
    private final Routes routes;
    private final CommitReader alone;
    private final LongFunction<CompletableFuture<Long>> whenAloneReached;
    private @Nullable MergedReader merged;

    private Reader(
        KeyRange range, Routes routes, Subscriptions.Walk alone, ProgressTimer progress) {
      this.range = range;
      this.progress = progress;
      this.routes = routes;
      this.alone = alone.reader();
      this.whenAloneReached = alone.whenReached();
    }

    @Override
    public @Nullable CommitEvent next(long wanted) {
      MergedReader all = merged;
      if (all != null) {
        return all.next(wanted);
      }
      long position = alone.position();
      long quietUpTo = position;
      try {
        CommitEvent event = alone.next(wanted);
        if (!routes.isSharded(alone.position())) {
          return event;
        }
        quietUpTo = event == null ? alone.position() : event.commitTs() - 1;
      } catch (ReadTimestampCompactedException e) { // the start may be a timestamp of another group
        if (!routes.isSharded(0)) {
          throw e;
        }
      }
      alone.close();
      // An idle watch has skipped much, and the position that it last reported may be compacted by
      // now.
      all =
          new MergedReader(
              routes.groups(range),
              range,
              Math.max(position, Math.min(quietUpTo, routes.shardedAt())));
      merged = all;
      return all.next(wanted);
    }

    /** Completes once there may be something to deliver at or above a timestamp. */
    CompletableFuture<Long> whenReached(long ts) {
      MergedReader all = merged;
      if (all != null) {
        return all.whenMore(progress.nanosUntilDue(ts));
      }
      CompletableFuture<Long> wait = whenAloneReached.apply(ts);
      routes.wakeWhenSharded(wait);
      return wait;
    }

    private CommitReader current() {
      return Objects.requireNonNullElse(merged, alone);
    }

    @Override
    public long position() {
      return current().position();
    }

    @Override
    public boolean isAtEnd() {
      return current().isAtEnd();
    }

    @Override
    public void release() {
      current().release();
    }

    @Override
    public void close() {
      current().close();
    }
  }
}
