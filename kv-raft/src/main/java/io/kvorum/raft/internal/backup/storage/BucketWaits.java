// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import java.util.function.Supplier;

/** Ends a thread's waits for a bucket that is away. A {@code Path} carries no cancellation. */
public final class BucketWaits {

  private static final ScopedValue<Cancellation> CANCEL = ScopedValue.newInstance();

  private BucketWaits() {}

  /** Runs a call whose waits end with the cancellation. */
  public static <T> T until(Cancellation cancel, Supplier<T> call) {
    return ScopedValue.where(CANCEL, cancel).call(call::get);
  }

  /** Throws CancelledException if the calling thread is to wait no longer. */
  public static void check() {
    if (CANCEL.orElse(Cancellation.NEVER).isCancelled()) {
      throw new CancelledException("the backup was cancelled while its bucket was unavailable");
    }
  }
}
