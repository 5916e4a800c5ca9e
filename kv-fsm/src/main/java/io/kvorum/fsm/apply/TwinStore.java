// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * A second store of a running replica, which is brought up to date from the replica's own log. One
 * thread.
 *
 * @param store began as a checkpoint of the same group
 */
public record TwinStore(CheckpointableStore store, RaftLog log) {

  private static final int BATCH_ENTRIES = 1_000;

  /**
   * Applies the log up to an entry that is committed.
   *
   * @throws IOException if the log does not reach back to the store any more
   */
  public void applyUpTo(long index) throws IOException {
    long next = store.appliedPosition().index() + 1;
    while (next <= index) {
      long last = Math.min(index, next + BATCH_ENTRIES);
      try (EntryBatch batch = new EntryBatch(store)) {
        do {
          carryOut(batch, next++);
        } while (next <= last && !batch.isFull());
        batch.commit();
      }
    }
  }

  private void carryOut(EntryBatch batch, long index) throws IOException {
    LogEntryProto entry = log.get(index);
    if (entry == null) {
      throw new IOException("entry " + index + " is not in the log any more");
    }
    Command command =
        entry.hasStateMachineLogEntry()
            ? Commands.decode(entry.getStateMachineLogEntry().getLogData())
            : null;
    List<Outcome> unused = batch.carryOut(new LogPosition(entry.getTerm(), index), command);
  }
}
