// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.MvccStore;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * A second store of a running replica, which is brought up to date from the replica's own log. One
 * thread.
 *
 * @param store began as a checkpoint of the same group
 */
public record TwinStore(CheckpointableStore store, RaftLog log) {

  /**
   * Applies the log up to an entry that is committed.
   *
   * @throws IOException if the log does not reach back to the store any more
   */
  public void applyUpTo(long index) throws IOException {
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (long next = replay.position().index() + 1; next <= index; next++) {
        LogEntryProto entry = log.get(next);
        if (entry == null) {
          throw new IOException("entry " + next + " is not in the log any more");
        }
        boolean unused = replay.add(LogReplay.Entry.of(entry));
      }
      replay.finish();
    }
  }
}
