// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.group.write.WriteBudget;
import java.time.Duration;

/**
 * The bounds of a client's writes to one group.
 *
 * @param budget of the writes in flight
 * @param commandBytes the longest command of one log entry
 * @param valueBytes the longest value
 */
public record WriteLimits(
    WriteBudget budget,
    int commandBytes,
    int valueBytes,
    Duration sessionTimeToLive,
    Duration uploadTimeToLive) {

  /** A command may be longer than its longest value by this many bytes. */
  public static final int COMMAND_SLACK_BYTES = 1024 * 1024;

  /** The longest value that needs no {@link StagedWrite}. */
  int entryValueBytes() {
    return Math.min(valueBytes, commandBytes - COMMAND_SLACK_BYTES);
  }

  /** The longest write, staged or not. It is the same in every group. */
  int writeBytes() {
    return Math.max(valueBytes, StoreOptions.DEFAULT_MAX_VALUE_BYTES) + COMMAND_SLACK_BYTES;
  }
}
