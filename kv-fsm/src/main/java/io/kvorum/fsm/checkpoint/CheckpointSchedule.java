// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.InvalidArgumentException;

/**
 * When a checkpoint is taken: as soon as the entries or the bytes handed over since the last
 * checkpoint reach their limit. So the log that is not in a checkpoint yet is bounded by both
 * limits.
 *
 * @param entries of the log, 1 or more
 * @param bytes of the log, 1 or more; an entry without a command counts as nothing
 */
public record CheckpointSchedule(long entries, long bytes) {

  /** Takes no checkpoint by itself. */
  public static final CheckpointSchedule NEVER =
      new CheckpointSchedule(Long.MAX_VALUE, Long.MAX_VALUE);

  public CheckpointSchedule {
    if (entries < 1 || bytes < 1) {
      throw new InvalidArgumentException(
          "both limits of a checkpoint schedule must be positive, but entries is "
              + entries
              + " and bytes is "
              + bytes);
    }
  }
}
