// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. Recovery of RocksDB spins for ever on some damaged logs, and there is no
 * way to stop it from outside. Such a recovery cannot be told from a slow volume by the clock:
 * opening thousands of table files there may take many minutes. It can be told by the processor
 * time of its thread, which a wait for a disk does not use; other threads open the table files.
 */

/**
 * Opens a database in a thread of its own, and gives up when recovery computes without end. The
 * opener makes and owns all native objects that it needs: when it is given up, they stay behind
 * with its thread.
 */
public final class BoundedOpen {

  private static final Logger LOG = LoggerFactory.getLogger(BoundedOpen.class);

  /** The bound, in processor time. */
  static final Duration BOUND = Duration.ofMinutes(2);

  private static final long FIRST_NOTE_SECONDS = 30;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private BoundedOpen() {}

  /**
   * Opens something native.
   *
   * @param <T> the result, which is closed when no caller waits for it any more
   */
  public interface Opener<T extends AutoCloseable> {
    T open() throws RocksDBException;
  }

  /**
   * Runs the opener. An interrupt does not shorten the wait; the caller sees the flag afterwards.
   *
   * @throws StoreCorruptException if the opener has used the bound of processor time
   */
  public static <T extends AutoCloseable> T open(Path dir, Opener<T> opener)
      throws RocksDBException {
    return open(dir, BOUND, opener);
  }

  static <T extends AutoCloseable> T open(Path dir, Duration bound, Opener<T> opener)
      throws RocksDBException {
    CompletableFuture<T> opened = new CompletableFuture<>();
    long begin = System.nanoTime();
    Thread thread = Daemons.start("kvorum-open " + dir.getFileName(), () -> run(opener, opened));
    long noteAfter = FIRST_NOTE_SECONDS;
    while (!hasEndedSoon(thread)) {
      if (computedNanos(thread, begin) >= bound.toNanos() && opened.cancel(false)) {
        throw endless(dir, bound);
      }
      long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
      if (seconds >= noteAfter) {
        noteAfter = 2 * seconds;
        LOG.warn(
            "still opening the store in {} after {} s: RocksDB is replaying its write-ahead log"
                + " and opening all table files",
            dir,
            seconds);
      }
    }
    try {
      return Blocking.join(opened);
    } catch (CompletionException e) {
      if (e.getCause() instanceof RocksDBException rocks) {
        throw rocks;
      }
      if (e.getCause() instanceof RuntimeException refusal) {
        throw refusal;
      }
      throw new IllegalStateException("opening " + dir, e.getCause());
    }
  }

  private static boolean hasEndedSoon(Thread thread) {
    long end = System.nanoTime() + POLL_NANOS;
    return Blocking.despiteInterrupts(() -> Blocking.join(thread, end - System.nanoTime()));
  }

  private static <T extends AutoCloseable> void run(Opener<T> opener, CompletableFuture<T> opened) {
    try {
      T result = opener.open();
      if (!opened.complete(result)) {
        result.close(); // too late: no caller waits for it
      }
    } catch (Throwable t) {
      opened.completeExceptionally(t);
    }
  }

  /** The processor time of the thread; where the JVM does not count it, the time since it began. */
  private static long computedNanos(Thread thread, long begin) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    boolean counted = threads.isThreadCpuTimeSupported() && threads.isThreadCpuTimeEnabled();
    return counted ? threads.getThreadCpuTime(thread.threadId()) : System.nanoTime() - begin;
  }

  private static StoreCorruptException endless(Path dir, Duration bound) {
    return new StoreCorruptException(
        "RocksDB is stuck replaying the log of "
            + dir
            + ": it has been busy for "
            + bound.toSeconds()
            + " s. Its log or MANIFEST files are probably damaged: move the directory away"
            + " and restore it from a snapshot or from another replica",
        null);
  }
}
