// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Request;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Finds the work that is due as time passes. Costs a few lookups, regardless of the store's size.
 *
 * @param retentionMillis how long old versions can be read
 */
record MaintenancePlan(CheckpointableStore store, long retentionMillis) {

  /** Proposed at once. */
  static final int MOST_ENTRIES = 256;

  /**
   * The request that a leader should propose at this time by its clock; empty if none would have an
   * effect.
   */
  Optional<Request> at(long epochMillis) {
    Optional<Request> raise = raise(epochMillis, store.lastCommitTs());
    return raise.isPresent() ? raise : rest(epochMillis);
  }

  /**
   * A higher watermark, if it lets something be collected.
   *
   * @param highest the timestamp that must stay readable: in a quiet group a new read uses the
   *     newest commit, however old that is
   */
  Optional<Request> raise(long epochMillis, long highest) {
    long target = Math.min(LogTime.before(now(epochMillis), retentionMillis), highest);
    return canCollect(store.minRetainedTs(), target)
        ? Optional.of(new Request.Watermark(target))
        : Optional.empty();
  }

  /** As {@link #raise}; beyond the retention, {@code highest} needs nothing to collect. */
  Optional<Request> expire(long epochMillis, long highest) {
    return highest > store.minRetainedTs()
            && highest <= LogTime.before(now(epochMillis), retentionMillis)
        ? Optional.of(new Request.Watermark(highest))
        : raise(epochMillis, highest);
  }

  /**
   * A proposal for expired sessions, locks and large values. Each proposal handles a bounded
   * number, so more may be due right afterwards.
   */
  Optional<Request> rest(long epochMillis) {
    if (StateReads.isSweepDue(store)) {
      return Optional.of(new Request.Watermark(store.minRetainedTs()));
    }
    // Sessions, locks and uploads are checked by the next entry of any kind.
    return StateReads.nextDue(store) <= now(epochMillis) || isValueOver(epochMillis)
        ? Optional.of(new Request.Clock(0))
        : Optional.empty();
  }

  /**
   * How many entries to propose at once, if any is due. Each handles a few due records, and one
   * entry of many transactions makes far more of them.
   */
  int entries(long epochMillis) {
    return Math.max(1, StateReads.entriesDue(store, now(epochMillis), MOST_ENTRIES));
  }

  /**
   * Whether a value has expired that can still be read, because no commit has reached its expiry.
   * The store has an index of garbage by timestamp, and above the newest commit that index holds
   * only expiries.
   */
  private boolean isValueOver(long epochMillis) {
    OptionalLong next = store.nextGarbageTs(store.lastCommitTs());
    return isWithin(next, LogTime.ofMillis(epochMillis))
        && next.getAsLong() > store.lastCommitTs(); // or a commit that came meanwhile was found
  }

  private long now(long epochMillis) {
    return Math.max(LogTime.ofMillis(epochMillis), store.lastCommitTs());
  }

  /** Whether something is to be collected that only a watermark of {@code target} allows. */
  private boolean canCollect(long watermark, long target) {
    return target > watermark
        && (isWithin(RecordedCommit.oldest(store), target)
            || isWithin(store.nextGarbageTs(watermark), target));
  }

  private static boolean isWithin(OptionalLong ts, long target) {
    return ts.isPresent() && ts.getAsLong() <= target;
  }
}
