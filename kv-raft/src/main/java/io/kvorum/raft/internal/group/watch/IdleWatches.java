// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.interpret.RecordedCommit.Change;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One walk over the commit records for all watches of a group that have come to the end, those of
 * clients included. The walk wakes a watch only for a commit in its range, or when the group's
 * ranges change, and tells the watch how far it may skip. The walk reads no values, and runs only
 * while a watch is idle. Thread-safe.
 *
 * <p>Invariant: no commit at or below {@link #position} and above the position of an idle watch
 * changes anything in that watch's range.
 */
public final class IdleWatches {

  /** A record has up to some 64 KiB. */
  private static final int PAGE_RECORDS = 16;

  /** A client's watch that is further behind than this many pages reads for itself. */
  private static final int CATCH_UP_PAGES = 64;

  private final ShortLock lock = new ShortLock();
  private final StoreReader store;
  private final StoredCommits commits;
  private final AppliedWaiters applied;
  private final Executor threads;
  private final Ticker ticker;

  // guarded by lock
  private final RangeIndex<Watch> idle = new RangeIndex<>(watch -> watch.range);
  private long position;
  private boolean walks;

  IdleWatches(StoredCommits commits, AppliedWaiters applied, Executor threads, Ticker ticker) {
    this.store = commits.store();
    this.commits = commits;
    this.applied = applied;
    this.threads = threads;
    this.ticker = ticker;
  }

  /** The reader of one watch. */
  Reader reader(KeyRange range, long afterTs, ProgressTimer progress) {
    return new Reader(new WatchedRange(range), afterTs, progress);
  }

  /** An empty feed. */
  public Feed feed() {
    return new Feed();
  }

  /** Whether the shared walk has passed a timestamp, or no watch is idle. */
  boolean hasReached(long ts) {
    try (var _ = lock.hold()) {
      return !walks || position >= ts;
    }
  }

  /** A range that waits for a commit. Guarded by the lock of the walk, once it has joined. */
  abstract static class Watch {

    final WatchedRange range;
    long quietTo;

    Watch(WatchedRange range, long afterTs) {
      this.range = range;
      this.quietTo = afterTs;
    }

    /** Notes that the watch is woken. The result is completed outside the lock. */
    abstract CompletableFuture<Long> wake();
  }

  /** Reads for itself while it is behind, and shares the walk while it is at the end. */
  final class Reader extends Watch implements CommitReader {

    private final long startTs;
    private final ProgressTimer progress;
    private final EventReader own;

    // guarded by IdleWatches.this
    private CompletableFuture<Long> woken = CompletableFuture.completedFuture(0L);

    private Reader(WatchedRange range, long afterTs, ProgressTimer progress) {
      super(range, afterTs);
      this.startTs = afterTs;
      this.progress = progress;
      this.own = new EventReader(commits, applied::lastCommitTs, range, afterTs, afterTs);
    }

    /** Completes when there may be something to deliver at or above this timestamp. */
    CompletableFuture<Long> whenNeeded(long ts) {
      long untilProgress = progress.nanosUntilDue(ts);
      // Any commit is progress, and the first commits may show that the start is of another
      // history.
      if (untilProgress == 0 || own.position() == startTs) {
        return applied.awaitTimestamp(ts);
      }
      CompletableFuture<Long> wake = new CompletableFuture<>();
      boolean begins;
      try (var _ = lock.hold()) {
        if (walks && position >= ts) {
          return CompletableFuture.completedFuture(position); // it must read what the walk has seen
        }
        quietTo = ts - 1;
        woken = wake;
        begins = join(List.of(this), ts - 1);
      }
      CompletableFuture<Long> _ = wake.whenComplete((reached, error) -> leave(wake));
      if (begins) {
        awaitAbove(ts - 1);
      }
      return untilProgress == ProgressTimer.NOTHING
          ? wake
          : ticker.completeOnTimeout(wake, ts, untilProgress, TimeUnit.NANOSECONDS);
    }

    @Override
    CompletableFuture<Long> wake() {
      return woken;
    }

    @SuppressWarnings("ReferenceEquality")
    private void leave(CompletableFuture<Long> wake) {
      try (var _ = lock.hold()) {
        if (woken == wake && idle.remove(this)) {
          quietTo = Math.max(quietTo, position);
        }
      }
    }

    @Override
    public @Nullable CommitEvent next(long wanted) {
      CompletableFuture<Long> wake;
      try (var _ = lock.hold()) {
        wake = woken;
        leave(wake);
        own.skipTo(quietTo);
      }
      wake.cancel(false);
      return own.next(wanted);
    }

    @Override
    public long position() {
      return own.position();
    }

    @Override
    public boolean isAtEnd() {
      return own.isAtEnd();
    }

    @Override
    public void release() {
      own.release();
    }
  }

  /**
   * A client's watch, which has read its range up to a timestamp.
   *
   * @param id is unique in its feed
   */
  public record Added(long id, KeyRange range, long afterTs) {}

  /**
   * What a client is told.
   *
   * @param woken by id: up to this timestamp the watch has no commit
   * @param quietTo up to this timestamp no other watch of the feed has a commit
   */
  public record News(Map<Long, Long> woken, long quietTo) {}

  /** The idle watches of one client. A watch that is woken leaves the feed. Thread-safe. */
  public final class Feed {

    // guarded by IdleWatches.this
    private final Map<Long, Watch> watches = new LinkedHashMap<>();
    private final Map<Long, Long> woken = new LinkedHashMap<>();
    private CompletableFuture<Long> signal = new CompletableFuture<>();
    private boolean isClosed;

    private Feed() {}

    private final class OfClient extends Watch {

      final long id;

      OfClient(Added added) {
        super(new WatchedRange(added.range()), added.afterTs());
        this.id = added.id();
      }

      @Override
      CompletableFuture<Long> wake() {
        watches.remove(id);
        woken.put(id, quietTo);
        return signal;
      }
    }

    /**
     * Adds watches. They are a round trip behind the walk, so this call first reads the commits
     * between.
     *
     * @throws UnavailableException if this replica is behind one of them
     */
    public void add(List<Added> added) {
      long newest = store.lastCommitTs();
      long from = newest;
      RangeIndex<Watch> behind = new RangeIndex<>(watch -> watch.range);
      List<Watch> toWake = new ArrayList<>();
      for (Added one : added) {
        if (one.afterTs() > newest) {
          throw new UnavailableException(
              "cannot start the watch: the replica has not reached timestamp "
                  + one.afterTs()
                  + " yet",
              null);
        }
        Watch watch = new OfClient(one);
        try {
          commits.forks().checkStart(one.afterTs());
          behind.add(watch);
          from = Math.min(from, one.afterTs());
        } catch (ReadTimestampCompactedException e) {
          toWake.add(watch); // its own read meets this error
        }
      }
      for (int pages = 0; pages < CATCH_UP_PAGES && !behind.isEmpty(); pages++) {
        Page page = read(from);
        if (page == null) {
          break;
        }
        toWake.addAll(page.removeTouched(behind));
        from = page.to();
        if (page.isLast() && tryJoin(behind.all(), from)) {
          behind.all().forEach(behind::remove);
        }
      }
      for (Watch watch : behind.all()) {
        watch.quietTo = Math.max(watch.quietTo, from);
        toWake.add(watch);
      }
      List<CompletableFuture<Long>> wakes;
      try (var _ = lock.hold()) {
        wakes = toWake.stream().map(Watch::wake).toList();
      }
      wakes.forEach(wake -> wake.complete(0L));
    }

    private boolean tryJoin(List<Watch> joining, long readTo) {
      boolean begins;
      try (var _ = lock.hold()) {
        if (isClosed || joining.isEmpty()) {
          return true;
        } else if (walks && position > readTo) {
          return false;
        }
        for (Watch watch : joining) {
          long id = ((OfClient) watch).id;
          remove(id);
          watch.quietTo = Math.max(watch.quietTo, readTo);
          watches.put(id, watch);
        }
        begins = join(joining, readTo);
      }
      if (begins) {
        awaitAbove(readTo);
      }
      return true;
    }

    /** Removes a watch, if it is still here. */
    public void remove(long id) {
      try (var _ = lock.hold()) {
        Watch watch = watches.remove(id);
        if (watch != null) {
          idle.remove(watch);
        }
      }
    }

    /**
     * Completes a future once there is a woken watch to {@link #take}; replaces earlier futures.
     */
    public void signal(CompletableFuture<Long> next) {
      try (var _ = lock.hold()) {
        signal = next;
        if (woken.isEmpty()) {
          return;
        }
      }
      next.complete(0L);
    }

    /** The news since the last call. */
    public News take() {
      try (var _ = lock.hold()) {
        News news = new News(new LinkedHashMap<>(woken), watches.isEmpty() ? 0 : position);
        woken.clear();
        return news;
      }
    }

    /** Removes all watches, and takes no further ones. */
    public void close() {
      try (var _ = lock.hold()) {
        isClosed = true;
        List.copyOf(watches.keySet()).forEach(this::remove);
      }
    }
  }

  /* Under the lock. True if the caller must begin the walk. */
  private boolean join(List<Watch> watches, long readTo) {
    boolean begins = !walks;
    position = begins ? readTo : position;
    walks = true;
    watches.forEach(idle::add);
    return begins;
  }

  private void awaitAbove(long ts) {
    CompletableFuture<Long> _ =
        applied
            .awaitTimestamp(ts + 1)
            .whenComplete((reached, error) -> {
              if (error != null) {
                wakeAll(error);
                return;
              }
              try {
                threads.execute(() -> walkFrom(ts));
              } catch (RejectedExecutionException closed) {
                wakeAll(closed);
              }
            });
  }

  private void walkFrom(long from) {
    try {
      Page page = read(from);
      if (page == null) {
        wakeAll(null);
      } else {
        advance(page);
      }
    } catch (RuntimeException | Error e) {
      wakeAll(e);
    }
  }

  /* Null if the watermark has passed the timestamp. */
  private @Nullable Page read(long from) {
    long end = applied.lastCommitTs(); // before the page: what is visible then is in it
    RecordedCommit.Page page = RecordedCommit.above(store, from, PAGE_RECORDS);
    if (from < store.minRetainedTs()) { // after the page: what it lacks was below this
      return null;
    }
    long to = page.isLast() ? Math.max(page.readTo(), end) : page.readTo();
    return new Page(
        from, to, page.commits(), page.isLast(), StateReads.twoPhases(store).holdingsTs());
  }

  private void advance(Page page) {
    long to = page.to();
    List<CompletableFuture<Long>> wakes;
    boolean goesOn;
    try (var _ = lock.hold()) {
      wakes = page.removeTouched(idle).stream().map(Watch::wake).toList();
      position = to;
      walks = !idle.isEmpty();
      goesOn = walks;
    }
    wakes.forEach(wake -> wake.complete(to));
    if (goesOn) {
      awaitAbove(to);
    }
  }

  /**
   * @param error ends the watches; null: each watch finds out for itself whether it can go on
   */
  private void wakeAll(@Nullable Throwable error) {
    List<CompletableFuture<Long>> wakes = new ArrayList<>();
    try (var _ = lock.hold()) {
      for (Watch watch : idle.all()) {
        idle.remove(watch);
        watch.quietTo = Math.max(watch.quietTo, position);
        wakes.add(watch.wake());
      }
      walks = false;
    }
    for (CompletableFuture<Long> wake : wakes) {
      var _ = error == null ? wake.complete(0L) : wake.completeExceptionally(error);
    }
  }

  /**
   * All commits above one timestamp, up to another.
   *
   * @param holdingsTs above the last commit before the group's ranges changed
   */
  private record Page(
      long from, long to, List<RecordedCommit> commits, boolean isLast, long holdingsTs) {

    /** Removes the watches that must read this page for themselves, and returns them. */
    List<Watch> removeTouched(RangeIndex<Watch> watches) {
      List<Watch> touched = new ArrayList<>();
      if (holdingsTs > from) { // their keys may have moved
        remove(watches.all(), Math.min(holdingsTs, to), watches, touched);
      }
      for (RecordedCommit commit : commits) {
        for (Change change : commit.changes()) {
          if (!watches.isEmpty()) {
            remove(watches.touchedBy(change), commit.commitTs(), watches, touched);
          }
        }
      }
      return touched;
    }

    private void remove(List<Watch> some, long ts, RangeIndex<Watch> watches, List<Watch> into) {
      for (Watch watch : some) {
        if (ts > watch.quietTo && watches.remove(watch)) {
          watch.quietTo = Math.max(watch.quietTo, from);
          into.add(watch);
        }
      }
    }
  }
}
