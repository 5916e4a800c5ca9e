// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.InvalidArgumentException;

/**
 * How much of the log is written to the store at once.
 *
 * @param maxGroupEntries most entries in one write, 1 or more
 * @param maxGroupBytes bytes of log data after which an apply batch is closed; an entry larger than
 *     that is a batch of its own. Four times as much may wait in the queue.
 */
public record ApplyLimits(int maxGroupEntries, long maxGroupBytes) {

  public ApplyLimits {
    if (maxGroupEntries < 1 || maxGroupBytes < 1) {
      throw new InvalidArgumentException(
          "both batch size limits must be positive, but maxGroupEntries is "
              + maxGroupEntries
              + " and maxGroupBytes is "
              + maxGroupBytes);
    }
  }

  /** 1,024 entries, 4 MiB. */
  public static ApplyLimits defaults() {
    return new ApplyLimits(1024, 4L << 20);
  }

  /** How many bytes may wait; more make the caller of the state machine wait. */
  public long maxQueuedBytes() {
    return maxGroupBytes > Long.MAX_VALUE / 4 ? Long.MAX_VALUE : 4 * maxGroupBytes;
  }
}
