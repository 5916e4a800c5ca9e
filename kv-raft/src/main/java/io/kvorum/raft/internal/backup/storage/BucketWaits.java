// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import java.util.function.Supplier;

/** Ends a thread's waits for a bucket that is away. A {@code Path} carries no cancellation. */
public final class BucketWaits {

  private static final ThreadLocal<Cancellation> CANCEL = new ThreadLocal<>();

  private BucketWaits() {}

  /** Runs a call whose waits end with the cancellation. Calls do not nest. */
  public static <T> T until(Cancellation cancel, Supplier<T> call) {
    CANCEL.set(cancel);
    try {
      return call.get();
    } finally {
      CANCEL.remove();
    }
  }

  /** Throws CancelledException if the calling thread is to wait no longer. */
  public static void check() {
    Cancellation cancel = CANCEL.get();
    if (cancel != null && cancel.isCancelled()) {
      throw new CancelledException("the backup was cancelled while its bucket was unavailable");
    }
  }
}
