// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.MvccStore;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A second store of a running replica, which is brought up to date from the replica's own log. One
 * thread.
 *
 * @param store began as a checkpoint of the same group
 */
public record TwinStore(CheckpointableStore store, Log log) {

  /** The entries of a replica's log. */
  public interface Log {
    /** Null if the log does not hold the entry. */
    LogReplay.@Nullable Entry entry(long index) throws IOException;
  }

  /**
   * Applies the log up to an entry that is committed.
   *
   * @throws IOException if the log does not reach back to the store any more
   */
  public void applyUpTo(long index) throws IOException {
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (long next = replay.position().index() + 1; next <= index; next++) {
        LogReplay.Entry entry = log.entry(next);
        if (entry == null) {
          throw new IOException(
              "cannot replay the Raft log: entry " + next + " is not in the log any more");
        }
        var _ = replay.add(entry);
      }
      replay.finish();
    }
  }
}
