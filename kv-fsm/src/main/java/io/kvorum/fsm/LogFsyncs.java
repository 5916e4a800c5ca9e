// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.apache.ratis.statemachine.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Notes when the entries of the log were fsynced on this replica, and how long that took.
 *
 * <p>Thread-safe. {@link #flush} is called by the log's writer before each fsync.
 */
final class LogFsyncs implements StateMachine.DataApi {

  /*
   * Implementation notes. Ratis does not report that an fsync has ended. But it asks the state
   * machine to flush its own data before, and waits for that with Future.get() after the fsync,
   * unless it is set to wait before. So the future that it gets here is done from the start, and
   * reads the clock when it is asked.
   */

  /** Entries that a leader has under way are few, so their fsyncs are among the newest. */
  private static final int KEPT = 64;

  private final StateMachine.DataApi before;
  private final LongConsumer observer;
  private volatile @Nullable Thread writer;

  // Guarded by this. The newest fsyncs, in a ring.
  private final long[] indexes = new long[KEPT];
  private final long[] ends = new long[KEPT];
  private long count;
  private long truncationsAsked;
  private long truncationsDone;
  private long truncationsFsynced;

  /**
   * @param before the step before each fsync; it must be done when its flush returns
   * @param observer is told how long each fsync took, in nanoseconds
   */
  LogFsyncs(StateMachine.DataApi before, LongConsumer observer) {
    this.before = before;
    this.observer = observer;
  }

  @Override
  public CompletableFuture<Void> flush(long index) {
    writer = Thread.currentThread();
    var _ = before.flush(index);
    return new Fsync(index, System.nanoTime());
  }

  @Override
  public CompletableFuture<Void> truncate(long index) {
    var _ = before.truncate(index);
    synchronized (this) {
      return new Truncation(++truncationsAsked);
    }
  }

  @Nullable Thread writer() {
    return writer;
  }

  /** Whether the log was truncated, and no entry has been fsynced after the truncation. */
  synchronized boolean isTruncating() {
    return truncationsFsynced < truncationsAsked;
  }

  /**
   * When an entry was on this replica's disk, as {@link System#nanoTime}.
   *
   * @param otherwise the answer if it is not there yet
   */
  synchronized long endOf(long index, long otherwise) {
    long end = otherwise;
    for (long i = count - 1; i >= Math.max(0, count - KEPT); i--) {
      int slot = (int) (i % KEPT);
      if (indexes[slot] < index) {
        return end;
      }
      end = ends[slot];
    }
    return end;
  }

  private void ended(long index, long begin) {
    long now = System.nanoTime();
    synchronized (this) {
      int slot = (int) (count % KEPT);
      indexes[slot] = index;
      ends[slot] = now;
      count++;
      truncationsFsynced = truncationsDone;
    }
    observer.accept(now - begin);
  }

  /** The log's writer asks this future when it has truncated the files. */
  private final class Truncation extends CompletableFuture<@Nullable Void> {

    private final long number;

    private Truncation(long number) {
      this.number = number;
      var _ = complete(null);
    }

    @Override
    public @Nullable Void get() {
      synchronized (LogFsyncs.this) {
        truncationsDone = number;
      }
      return null;
    }
  }

  /** An fsync of all entries up to an index. */
  private final class Fsync extends CompletableFuture<@Nullable Void> {

    private final long index;
    private final long begin;

    private Fsync(long index, long begin) {
      this.index = index;
      this.begin = begin;
      var _ = complete(null);
    }

    @Override
    public @Nullable Void get() {
      ended(index, begin);
      return null;
    }

    /* Asked before the fsync: nothing to note. */
    @Override
    public @Nullable Void get(long timeout, TimeUnit unit) {
      return null;
    }
  }
}
