// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

/**
 * The part of the log that a replica keeps, and the part that a restart would replay. The builder's
 * {@code checkpointEvery} and {@code checkpointBytes} bound the kept entries, and a purge leaves a
 * tail of up to half of each limit. While a replica is receiving a copy of the data, only the free
 * disk space bounds them. The sync mode bounds the replayed entries; in nowal mode the flush
 * schedule does.
 *
 * <pre>{@code
 * node.checkpoint(Duration.ofSeconds(30)); // the log up to it can be purged
 * LogBacklog backlog = node.logBacklog();
 * long kept = backlog.keptEntries();
 * long replayed = backlog.replayedEntries(); // by a restart after a power loss
 * }</pre>
 *
 * @param firstIndex of the log's first entry
 * @param lastIndex of the log's last entry; one below the first when the log is empty
 * @param durableIndex of the last entry whose effect the store holds durably; -1 for none
 */
public record LogBacklog(long firstIndex, long lastIndex, long durableIndex) {

  /** Returns how many entries the log holds. */
  public long keptEntries() {
    return lastIndex - firstIndex + 1;
  }

  /** Returns how many entries a restart after a power loss would apply again. */
  public long replayedEntries() {
    return Math.max(0, lastIndex - durableIndex);
  }
}
