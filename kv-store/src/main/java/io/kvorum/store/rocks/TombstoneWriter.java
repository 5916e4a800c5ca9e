// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Writes the tombstones of large prefix deletes beside the log. A thread runs for as long as a
 * delete stands. After each step it rests as long as the step took, so that other writers get the
 * mutex.
 */
final class TombstoneWriter {
  private static final long MAX_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * How tombstones are written. Tests choose small steps, and take them when they like.
   *
   * @param hasThread false: a delete stands until {@link #step} or a compaction finishes it
   */
  record Pace(int keysPerStep, boolean hasThread) {
    static final Pace USUAL = new Pace(PrefixDeletes.KEYS_PER_STEP, true);
  }

  private final LiveEngine live;
  private final String name;
  private final Pace pace;

  // Written by the holder of the write mutex.
  private boolean isRunning;
  private volatile @Nullable Thread thread;

  TombstoneWriter(LiveEngine live, String name, Pace pace) {
    this.live = live;
    this.name = name;
    this.pace = pace;
  }

  /** Takes up the deletes of a batch that was just written. By the holder of the write mutex. */
  void follow(PendingBatch written) {
    if (!written.prefixDeletes().isEmpty()) {
      live.get().prefixDeletes().begin(written, pace.keysPerStep());
      resume();
    }
  }

  /** Starts the thread if a delete stands. By the holder of the write mutex. */
  void resume() {
    boolean stands = !live.get().prefixDeletes().standing().deletes().isEmpty();
    if (stands && pace.hasThread() && !isRunning) {
      thread = Daemons.start("kvorum-tombstones-" + name, this::run);
      isRunning = true;
    }
  }

  /** Writes the next tombstones; returns whether a delete still stands. */
  boolean step() {
    return live.writing(() -> {
      boolean more = live.get().prefixDeletes().step(pace.keysPerStep());
      isRunning &= more;
      return more;
    });
  }

  private void run() {
    try {
      for (long began = System.nanoTime(); step(); began = System.nanoTime()) {
        LockSupport.parkNanos(Math.min(System.nanoTime() - began, MAX_REST_NANOS));
      }
    } catch (RuntimeException | Error e) {
      if (!live.users().isClosed()) { // else the next open goes on
        live.get().fail(new StoreFailedException("could not finish deleting a prefix: " + e, e));
      }
    }
  }

  /** Waits for the thread of a store that is closed. It touches nothing of the store any more. */
  void awaitEnd() {
    Thread last = thread;
    try {
      if (last != null && !last.equals(Thread.currentThread())) {
        var _ = Blocking.join(last, CLOSE_NANOS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
