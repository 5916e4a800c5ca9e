// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Bounds the blobs of large values that a node has in memory while it writes them, for all its
 * groups. A write takes a share before it reads the bytes of a blob, and no second share while it
 * waits. So writes never wait for each other's shares for ever, and a value of any length passes.
 * Thread-safe.
 */
public final class BlobBudget {

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private final int blobs;
  private final Semaphore free;

  /**
   * @param blobs how many may be in memory at once, 1 or more
   */
  public BlobBudget(int blobs) {
    this.blobs = blobs;
    this.free = new Semaphore(blobs, true);
  }

  int blobs() {
    return blobs;
  }

  /** The memory for one blob. The share is free again when all its users have released it. */
  public final class Share {

    private final AtomicInteger users = new AtomicInteger(1);

    private Share() {}

    /** Counts one more user; only a current user of the share may do so. */
    void use() {
      users.incrementAndGet();
    }

    /** Ends the use of one user. */
    public void release() {
      if (users.decrementAndGet() == 0) {
        free.release();
      }
    }
  }

  /**
   * Waits for memory for one blob.
   *
   * @throws OverloadedException if there is none before the deadline
   */
  public Share take(Deadline deadline) {
    try {
      if (free.tryAcquire(deadline.remainingNanos(), TimeUnit.NANOSECONDS)) {
        return new Share();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException(
          "interrupted while waiting for other writes of large values", e);
    }
    throw new OverloadedException(
        "too many large values are being written: this node writes at most "
            + blobs
            + " blobs at a time; nothing was written",
        RETRY_AFTER);
  }
}
