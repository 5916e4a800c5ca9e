// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

/**
 * Tells a replica that is catching up from one that is stuck. Neither can read its own writes, but
 * the first moves on between two samples. Thread-safe.
 */
final class CatchUpProgress {

  // Guarded by this: the previous sample.
  private long parts;
  private long applied;
  private long committed;

  /**
   * Whether, since the previous sample, the replica has received parts of a checkpoint, or has
   * applied entries without reaching what was committed then.
   */
  synchronized boolean sample(long partsNow, long appliedNow, long committedNow) {
    boolean movesOn = partsNow > parts || (appliedNow > applied && appliedNow < committed);
    parts = partsNow;
    applied = appliedNow;
    committed = committedNow;
    return movesOn;
  }
}
