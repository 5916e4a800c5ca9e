// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Which entries a replica's Raft log holds when it starts.
 *
 * @param first index of the first entry; -1 when there is no log
 * @param last index of the last entry, {@code first - 1} when there is none; -1 when there is no
 *     log
 */
public record LogRange(long first, long last) {

  /** There is no log: the replica is new, or its log is gone. */
  public static final LogRange NONE = new LogRange(-1, -1);

  private static final String ADVICE =
      ". The other replicas have the lost entries: while all of them are running,"
          + " move this replica's data directory away and restart the replica to copy the data."
          + " If the group has only one replica, restore a backup";

  /**
   * Checks that log, checkpoint and store fit together. The log must go on where the durable state
   * ends, the newest checkpoint's or the store's: the entries in between would be applied nowhere.
   * And the log must still reach the store's applied entry, which was in the log, synced: if it did
   * not, new entries would get indexes that the store takes for applied, and would be skipped.
   *
   * @param applied the store's applied position
   * @param durable up to where the store would still have its entries after a power loss
   * @param snapshotIndex index of the newest checkpoint; -1 when there is none
   * @throws StoreCorruptException if entries are missing, naming them
   */
  void check(LogPosition applied, LogPosition durable, long snapshotIndex) {
    long held = Math.max(durable.index(), snapshotIndex);
    if (first > held + 1) {
      throw lost(
          "this replica is missing log entries: the Raft log begins at index "
              + first
              + ", but the newest checkpoint ends at index "
              + snapshotIndex
              + " and the store ends at index "
              + durable.index()
              + ": the entries "
              + (held + 1)
              + " to "
              + (first - 1)
              + " are lost");
    }
    long end = Math.max(last, snapshotIndex);
    if (end < applied.index()) {
      throw lost(
          "this replica's log is truncated: the Raft log ends at index "
              + end
              + ", but the store has applied entries up to index "
              + applied.index()
              + ": the end of the log is lost, at least the entries "
              + (end + 1)
              + " to "
              + applied.index());
    }
  }

  /** Whether the log has entries, and ends before the checkpoint's last entry. */
  public boolean endsBefore(TermIndex checkpoint) {
    return last >= first && first >= 0 && last < checkpoint.getIndex();
  }

  private static StoreCorruptException lost(String what) {
    return new StoreCorruptException(what + ADVICE, null);
  }

  /**
   * Describes what a start does with the log, as a sentence.
   *
   * @param begin where Ratis's walk over the log begins: behind this entry
   */
  public String plan(LogPosition applied, TermIndex begin) {
    long next = applied.index() + 1;
    String replay =
        last < next
            ? "the store has already applied the whole log, up to entry " + applied.index()
            : "replaying entries " + next + ".." + last + " as far as they are committed";
    long skipped = Math.min(applied.index(), last) - begin.getIndex();
    return skipped <= 0
        ? replay
        : replay
            + "; skipping "
            + skipped
            + " already applied, starting at entry "
            + (begin.getIndex() + 1);
  }
}
