// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.FlushSchedule;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.store.rocks.db.FailStop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the unlogged writes of one generation in nowal mode when the schedule says so. Each flush
 * has a thread of its own; between flushes there is none. One writer at a time reports its writes.
 *
 * <p>Invariants: (1) while a flush runs, at most one schedule's worth and one batch gathers beside
 * it: then the writer waits; (2) after the first flush that fails nothing is flushed any more; (3)
 * nothing is flushed after {@link #close}.
 */
final class Flusher implements AutoCloseable {

  /*
   * Implementation notes. The counters are cleared when a flush begins, so a write that reaches the
   * memtable before RocksDB switches it is counted for the next flush although this flush takes it:
   * the counters are never too low. RocksDB may flush on its own as well, when a memtable is full;
   * nothing here needs to know, since the durable position is read from the table files.
   */

  private static final long MAX_FLUSH_SECONDS = 120;

  private final String name;
  private final FlushSchedule schedule;
  private final FailStop failStop;
  private final Runnable flush;
  private final Runnable alarm = this::flushIfDue;
  private final Object mutex = new Object();

  // Guarded by mutex.
  private long bytes; // written since the last flush began
  private long entries;
  private long oldestNanos; // of those, when bytes is not 0
  private boolean flushing;
  private boolean closed;
  private @Nullable Thread thread; // of the last flush

  /**
   * @param flush makes everything durable that was written before; throws the failure that the
   *     fail-stop keeps
   */
  Flusher(String name, FlushSchedule schedule, FailStop failStop, Runnable flush) {
    this.name = name;
    this.schedule = schedule;
    this.failStop = failStop;
    this.flush = flush;
  }

  /**
   * Waits while a flush runs and as much has gathered beside it as one flush may hold.
   *
   * @throws StoreFailedException if the flush has failed, or takes longer than it may
   */
  void awaitRoom() {
    synchronized (mutex) {
      failStop.check();
      if (!flushing || !isFull()) {
        return;
      }
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(MAX_FLUSH_SECONDS);
      if (!Blocking.despiteInterrupts(() -> hasRoomBy(end))) { // a write is not given up half way
        throw failStop.fail(
            new StoreFailedException(
                "a flush did not finish within "
                    + MAX_FLUSH_SECONDS
                    + " s; check whether the disk hangs",
                null));
      }
      failStop.check();
    }
  }

  private boolean hasRoomBy(long end) throws InterruptedException {
    while (flushing && isFull() && !closed) {
      if (end - System.nanoTime() <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(mutex, end - System.nanoTime());
    }
    return true;
  }

  /** Counts a write that only the memtable has. */
  void wrote(long moreBytes, long moreEntries) {
    synchronized (mutex) {
      boolean isFirst = bytes == 0;
      if (isFirst) {
        oldestNanos = System.nanoTime();
      }
      bytes += moreBytes;
      entries += moreEntries;
      if (isFirst || isFull()) {
        flushIfDue();
      }
    }
  }

  private boolean isFull() {
    return bytes >= schedule.maxBytes() || entries >= schedule.maxEntries();
  }

  /** Begins a flush, or sets the alarm for it. The end of a running flush calls this again. */
  private void flushIfDue() {
    synchronized (mutex) {
      if (closed || flushing || bytes == 0) {
        return;
      }
      long due = oldestNanos + schedule.maxAge().toNanos();
      try {
        if (isFull() || due - System.nanoTime() <= 0) {
          begin();
        } else {
          FlushAlarms.set(alarm, due);
        }
      } catch (RuntimeException | Error e) { // the process can have no further thread
        fail(e);
      }
    }
  }

  private void begin() {
    thread = Daemons.start("kvorum-flush-" + name, this::run);
    flushing = true;
    bytes = 0;
    entries = 0;
  }

  private void run() {
    try {
      flush.run();
    } catch (StoreFailedException e) {
      stop(); // the fail-stop has kept it and has told the owner
    } catch (RuntimeException | Error e) {
      fail(e);
    }
    ended();
  }

  private void fail(Throwable cause) {
    var _ =
        failStop.fail(
            new StoreFailedException("could not flush the store to disk: " + cause, cause));
    stop();
  }

  private void ended() {
    synchronized (mutex) {
      flushing = false;
      flushIfDue();
      mutex.notifyAll();
    }
  }

  private void stop() {
    synchronized (mutex) {
      closed = true;
      FlushAlarms.cancel(alarm);
      mutex.notifyAll();
    }
  }

  private @Nullable Thread lastThread() {
    synchronized (mutex) {
      return thread;
    }
  }

  /**
   * Ends the flusher; a flush that runs is finished first.
   *
   * @throws StoreFailedException if the flush does not end: the database must stay open then
   */
  @Override
  public void close() {
    stop();
    Thread last = lastThread();
    if (last == null) {
      return;
    }
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(MAX_FLUSH_SECONDS);
    if (!Blocking.despiteInterrupts(() -> Blocking.join(last, end - System.nanoTime()))) {
      throw failStop.fail(
          new StoreFailedException(
              "cannot close the store: a flush did not finish within "
                  + MAX_FLUSH_SECONDS
                  + " s; the store stays open until the process exits",
              null));
    }
  }
}
