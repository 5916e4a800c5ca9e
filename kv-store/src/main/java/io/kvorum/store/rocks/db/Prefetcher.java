// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.internal.call.Daemons;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A job is a list of keys, which its lanes take in order. A job that nobody
 * waits for begins with one lane, which calls the others when it meets a key that is not cached. So
 * cached keys cost one hand-over in all. A lane gets a few keys, because waking a thread costs about
 * as much processor time as a read.
 *
 * A thread that needs the keys now is a lane of its own job, and waits only for reads that have
 * begun. So busy threads make it no slower than it would be alone, and a job can be dropped at any
 * time.
 */
/**
 * The threads that read cold keys into the block cache, for all stores that share it. Thread-safe.
 *
 * <p>Invariants: (1) at most {@link #THREADS} threads read for others; (2) the waiting jobs and the
 * running reads hold at most {@link #MAX_BYTES}; (3) a job begins no read after {@link #JOB_KEYS}
 * keys or {@link #JOB_BYTES} bytes, so that it does not evict its own blocks; (4) scans take at
 * most {@link #SCANS} of the threads.
 */
public final class Prefetcher implements AutoCloseable {

  /** The keys of one store. No method throws. */
  public interface Source {

    /** Whether a lookup of the key would read no file. */
    boolean isCached(byte[] key);

    /** Reads the key into the cache. Returns the length of its record; negative ends the job. */
    long warm(byte[] key);

    /** How much memory one read may take. */
    long readBytes();
  }

  /** About the queue depth at which network disks reach their rate. */
  static final int THREADS = 64;

  static final int SCANS = THREADS / 2;

  static final long MAX_BYTES = 16 << 20;
  public static final int JOB_KEYS = 2048;
  static final long JOB_BYTES = 4 << 20;

  /** The memory of a job with its lanes. */
  private static final long JOB_OVERHEAD = 2 << 10;

  private static final int KEYS_PER_LANE = 2;

  /** A job that nobody waits for has more time, and more of its keys are cached. */
  private static final int KEYS_PER_EARLY_LANE = 3;

  /** Then a thread stops waiting for the reads of the others, and makes them itself. */
  private static final long JOIN_SECONDS = 1;

  private static final long CLOSE_SECONDS = 10;

  private final AtomicLong heldBytes = new AtomicLong();
  private final Semaphore scans = new Semaphore(SCANS);
  private final ExecutorService threads = Daemons.pool("kvorum-prefetch", THREADS);

  /**
   * Begins a job, unless too many wait. Does not block.
   *
   * @param keys called by the job's first thread
   * @param bytes the memory that the keys hold
   * @return completes when the job has ended or was dropped; never fails
   */
  public CompletableFuture<@Nullable Void> begin(
      Source source, Supplier<List<byte[]>> keys, long bytes) {
    Job job = new Job(source, JOB_OVERHEAD + bytes);
    if (!hold(job.bytes)) {
      return CompletableFuture.completedFuture(null);
    }
    job.addLane(() -> job.lead(keys.get()));
    return job.end;
  }

  /** Runs a job in this thread and in others, for keys that are probably cold. */
  public void run(Source source, List<byte[]> keys, long bytes) {
    Job job = new Job(source, JOB_OVERHEAD + bytes);
    if (hold(job.bytes)) {
      job.join(keys);
    }
  }

  /** Runs a scan on one of the threads. If this returns false, the scan will not run. */
  public boolean tryScan(Runnable scan) {
    if (!scans.tryAcquire()) {
      return false;
    }
    boolean isBegun = tryExecute(scan, scans::release);
    if (!isBegun) {
      scans.release();
    }
    return isBegun;
  }

  private boolean tryExecute(Runnable work, Runnable afterwards) {
    try {
      threads.execute(() -> {
        try {
          work.run();
        } finally {
          afterwards.run();
        }
      });
      return true;
    } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
      return false;
    }
  }

  /** How many keys one job reads, if each has so many bytes. */
  public static int keysPerJob(long readBytes) {
    return (int) Math.max(1, Math.min(JOB_KEYS, JOB_BYTES / Math.max(1, readBytes)));
  }

  private boolean hold(long bytes) {
    if (heldBytes.addAndGet(bytes) <= MAX_BYTES) {
      return true;
    }
    heldBytes.addAndGet(-bytes);
    return false;
  }

  /** Zero when no job waits or runs. */
  public long heldBytes() {
    return heldBytes.get();
  }

  /** Ends the threads. To be called after the stores were closed, which ends their jobs. */
  @Override
  public void close() {
    threads.shutdown();
    try {
      var _ = threads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the threads end by themselves
    }
  }

  private final class Job {
    final long bytes;
    final CompletableFuture<@Nullable Void> end = new CompletableFuture<>();
    private final Source source;
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicInteger lanes = new AtomicInteger(); // queued or at work
    private final AtomicInteger working = new AtomicInteger();
    private final CountDownLatch lastRead = new CountDownLatch(1);
    private final AtomicLong readBytes = new AtomicLong();
    private volatile List<byte[]> keys = List.of();

    Job(Source source, long bytes) {
      this.source = source;
      this.bytes = bytes;
    }

    void lead(List<byte[]> all) {
      int count = Math.min(all.size(), JOB_KEYS);
      int first = 0;
      while (first + 1 < count && source.isCached(all.get(first))) {
        first++;
      }
      spread(all.subList(first, count), KEYS_PER_EARLY_LANE);
    }

    void join(List<byte[]> all) {
      lanes.incrementAndGet();
      try {
        spread(all.subList(0, Math.min(all.size(), JOB_KEYS)), KEYS_PER_LANE);
        var _ = lastRead.await(JOIN_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // its own lookups go on
      } finally {
        endLane();
      }
    }

    private void spread(List<byte[]> cold, int keysPerLane) {
      keys = cold;
      for (int more = Math.min(THREADS, cold.size() / keysPerLane); more > 0; more--) {
        addLane(this::work);
      }
      work();
    }

    void addLane(Runnable work) {
      lanes.incrementAndGet();
      if (!tryExecute(work, this::endLane)) {
        endLane();
      }
    }

    private void endLane() {
      if (lanes.decrementAndGet() == 0) {
        heldBytes.addAndGet(-bytes);
        end.complete(null);
      }
    }

    private void work() {
      List<byte[]> all = keys;
      working.incrementAndGet();
      try {
        for (int i = next.getAndIncrement(); i < all.size(); i = next.getAndIncrement()) {
          if (!warm(all.get(i))) {
            next.set(all.size());
          }
        }
      } finally {
        if (working.decrementAndGet() == 0) { // so no key is left
          lastRead.countDown();
        }
      }
    }

    private boolean warm(byte[] key) {
      long memory = source.readBytes();
      if (!hold(memory)) {
        return false;
      }
      try {
        long length = source.warm(key);
        return length >= 0 && readBytes.addAndGet(length) < JOB_BYTES;
      } finally {
        heldBytes.addAndGet(-memory);
      }
    }
  }
}
