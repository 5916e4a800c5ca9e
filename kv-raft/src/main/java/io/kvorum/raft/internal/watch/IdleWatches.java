// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.watch;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.interpret.RecordedCommit.Change;
import io.kvorum.raft.internal.read.AppliedWaiters;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One walk over the commit records for all watches of a group that have come to the end. The walk
 * wakes a watch only for a commit in its range, and tells the watch how far it may skip. The walk
 * reads no values, and runs only while a watch is idle. Thread-safe.
 *
 * <p>Invariant: no commit at or below {@link #position} and above the position of an idle watch
 * changes anything in that watch's range.
 */
final class IdleWatches {

  /** A record has up to some 64 KiB. */
  private static final int PAGE_RECORDS = 16;

  private final CheckpointableStore store;
  private final AppliedWaiters applied;
  private final Executor threads;
  private final Ticker ticker;

  // guarded by this
  private final Set<Reader> idle = new LinkedHashSet<>();
  private long position;
  private boolean walks;

  IdleWatches(CheckpointableStore store, AppliedWaiters applied, Executor threads, Ticker ticker) {
    this.store = store;
    this.applied = applied;
    this.threads = threads;
    this.ticker = ticker;
  }

  /** The reader of one watch. */
  Reader reader(KeyRange range, long afterTs, ProgressTimer progress) {
    return new Reader(new WatchedRange(range), afterTs, progress);
  }

  /** Reads for itself while it is behind, and shares the walk while it is at the end. */
  final class Reader implements CommitReader {

    private final WatchedRange range;
    private final long startTs;
    private final ProgressTimer progress;
    private final EventReader own;

    // guarded by IdleWatches.this
    private CompletableFuture<Long> woken = CompletableFuture.completedFuture(0L);
    private long skipTo;

    private Reader(WatchedRange range, long afterTs, ProgressTimer progress) {
      this.range = range;
      this.startTs = afterTs;
      this.progress = progress;
      this.own = new EventReader(store, applied::lastCommitTs, range, afterTs);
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
      synchronized (IdleWatches.this) {
        if (walks && position >= ts) {
          return CompletableFuture.completedFuture(position); // it must read what the walk has seen
        }
        begins = !walks;
        position = begins ? ts - 1 : position;
        walks = true;
        woken = wake;
        idle.add(this);
      }
      CompletableFuture<Long> unused = wake.whenComplete((reached, error) -> leave(wake));
      if (begins) {
        awaitAbove(ts - 1);
      }
      return untilProgress == ProgressTimer.NOTHING
          ? wake
          : ticker.completeOnTimeout(wake, ts, untilProgress, TimeUnit.NANOSECONDS);
    }

    private void leave(CompletableFuture<Long> wake) {
      synchronized (IdleWatches.this) {
        if (woken == wake && idle.remove(this)) {
          skipTo = position;
        }
      }
    }

    @Override
    public @Nullable CommitEvent next(long wanted) {
      CompletableFuture<Long> wake;
      synchronized (IdleWatches.this) {
        wake = woken;
        leave(wake);
        own.skipTo(skipTo);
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

  private void awaitAbove(long ts) {
    CompletableFuture<Long> unused =
        applied
            .awaitTimestamp(ts + 1)
            .whenComplete(
                (reached, error) -> {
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
      long end = applied.lastCommitTs(); // before the page: what is visible then is in it
      RecordedCommit.Page page = RecordedCommit.above(store, from, PAGE_RECORDS);
      if (from < store.minRetainedTs()) { // after the page: what it lacks was below this
        wakeAll(null);
        return;
      }
      List<RecordedCommit> commits = page.commits();
      long last = commits.isEmpty() ? from : commits.get(commits.size() - 1).commitTs();
      advance(new Touched(commits), page.isLast() ? Math.max(last, end) : last);
    } catch (RuntimeException | Error e) {
      wakeAll(e);
    }
  }

  private void advance(Touched touched, long to) {
    List<CompletableFuture<Long>> wakes = new ArrayList<>();
    boolean goesOn;
    synchronized (this) {
      for (Reader reader : idle.stream().filter(one -> touched.meets(one.range)).toList()) {
        reader.leave(reader.woken);
        wakes.add(reader.woken);
      }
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
    synchronized (this) {
      for (Reader reader : List.copyOf(idle)) {
        reader.leave(reader.woken);
        wakes.add(reader.woken);
      }
      walks = false;
    }
    for (CompletableFuture<Long> wake : wakes) {
      boolean unused = error == null ? wake.complete(0L) : wake.completeExceptionally(error);
    }
  }

  /** The keys that some commits have changed. */
  private static final class Touched {

    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    private final List<Change> prefixes = new ArrayList<>();

    Touched(List<RecordedCommit> commits) {
      for (RecordedCommit commit : commits) {
        for (Change change : commit.changes()) {
          if (change instanceof Change.Put put) {
            keys.add(put.key());
          } else if (change instanceof Change.Deleted deleted) {
            keys.add(deleted.key());
          } else {
            prefixes.add(change);
          }
        }
      }
    }

    boolean meets(WatchedRange watched) {
      byte[] start = watched.range().start();
      byte[] first = keys.ceiling(start == null ? new byte[0] : start);
      return (first != null && watched.range().contains(first))
          || (!prefixes.isEmpty() && prefixes.stream().anyMatch(watched::covers));
    }
  }
}
