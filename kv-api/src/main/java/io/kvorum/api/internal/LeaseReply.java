// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import java.util.List;

/**
 * What the log answers to a {@link LeaseBatch}.
 *
 * @param results one for each step, in their order
 * @param notices what others have done to entries since the acknowledged batch: {@code HELD} after
 *     a hand-over, or {@code DETACHED}. They are newer than the results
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
    /** The group has as many leases as it can. */
    FULL
  }

  public LeaseReply {
    results = List.copyOf(results);
    notices = List.copyOf(notices);
  }

  /** Of a batch that has changed nothing. */
  public static LeaseReply refused(Status status) {
    return new LeaseReply(status, 0, List.of(), List.of());
  }
}
