// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.ShortLock;
import java.util.concurrent.TimeUnit;

/** Whether a node has something to do for users at the moment. Thread-safe. */
public final class RecentUse {

  private static final long MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final ShortLock lock = new ShortLock();
  private final Ticker ticker;
  private volatile boolean seen;

  private boolean seenBefore; // guarded by lock: in the last moment
  private long begin; // guarded by lock: of this moment

  public RecentUse(Ticker ticker) {
    this.ticker = ticker;
    this.begin = ticker.nanos();
  }

  /** Records activity. Costs next to nothing, however often it is called. */
  public void seen() {
    if (!seen) {
      seen = true;
    }
  }

  /** Whether something was done in this moment or the previous moment. */
  public boolean isBusy() {
    try (var _ = lock.hold()) {
      long now = ticker.nanos();
      if (now - begin > MOMENT_NANOS) {
        seenBefore = seen;
        seen = false;
        begin = now;
      }
      return seenBefore || seen;
    }
  }
}
