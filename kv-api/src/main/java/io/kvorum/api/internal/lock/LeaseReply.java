// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.lock;

import java.util.List;

/**
 * The reply of the state machine to a {@link LeaseBatch}.
 *
 * @param results one for each step, in their order
 * @param notices the changes that other writers have made to entries since the acknowledged batch:
 *     {@code HELD} after a hand-over, or {@code DETACHED}. The notices are newer than the results
 */
public record LeaseReply(
    Status status, long commitTs, List<StepResult> results, List<StepResult> notices) {

  /** The order is part of the format of replies. */
  public enum Status {
    /** The batch was carried out. */
    APPLIED,
    /** This batch or a later one was carried out before. */
    STALE,
    /** The lease has expired or was closed. */
    ENDED,
    /** The group has reached its limit of leases. */
    FULL
  }

  public LeaseReply {
    results = List.copyOf(results);
    notices = List.copyOf(notices);
  }

  /** The reply to a batch that has changed nothing. */
  public static LeaseReply refused(Status status) {
    return new LeaseReply(status, 0, List.of(), List.of());
  }
}
