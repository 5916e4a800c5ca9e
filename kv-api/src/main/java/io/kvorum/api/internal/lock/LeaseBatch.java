// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.lock;

import java.util.List;
import java.util.UUID;

/**
 * The request that a lease sends to the log of one group. Each batch renews the lease, so a renewal
 * is a batch without steps.
 *
 * @param sequence rises with each batch; the log ignores a batch that a later batch has overtaken
 * @param acknowledged the sequence of the last batch whose reply has arrived; 0 for none, and then
 *     this batch opens the lease if the group does not know it
 * @param owner tells an operator where the lease was opened, see {@link
 *     io.kvorum.api.internal.LeaseOrigin}
 * @param ends whether the lease ends after the steps
 */
public record LeaseBatch(
    UUID lease,
    long sequence,
    long acknowledged,
    long timeToLiveMillis,
    String owner,
    List<LeaseStep> steps,
    boolean ends) {

  /** The most steps of a batch. */
  public static final int MAX_STEPS = 256;

  public LeaseBatch {
    steps = List.copyOf(steps);
  }
}
