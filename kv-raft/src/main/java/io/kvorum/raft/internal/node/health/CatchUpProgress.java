// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.health;

import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;

/**
 * Tells a replica that is catching up from one that is stuck. Neither can read its own writes, but
 * the first moves on between two samples. Thread-safe.
 */
final class CatchUpProgress {

  /** An installation shows no progress, so it counts only for this long. */
  static final Duration LONGEST_INSTALLATION = Duration.ofMinutes(30);

  private final Ticker ticker;

  // Guarded by this: the previous sample, and when one last showed new parts.
  private long parts;
  private long applied;
  private long committed;
  private long partsNanos;

  CatchUpProgress(Ticker ticker) {
    this.ticker = ticker;
  }

  /**
   * Whether, since the previous sample, the replica has received parts of a checkpoint, or has
   * applied entries without reaching what was committed then; or whether it is installing those
   * parts.
   */
  synchronized boolean sample(
      long partsNow, long appliedNow, long committedNow, boolean isInstalling) {
    partsNanos = partsNow > parts ? ticker.nanos() : partsNanos;
    boolean movesOn = partsNow > parts || (appliedNow > applied && appliedNow < committed);
    parts = partsNow;
    applied = appliedNow;
    committed = committedNow;
    return movesOn
        || (isInstalling && ticker.nanos() - partsNanos < LONGEST_INSTALLATION.toNanos());
  }
}
