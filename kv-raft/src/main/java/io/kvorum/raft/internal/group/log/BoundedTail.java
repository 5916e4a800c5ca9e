// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.log;

import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.checkpoint.LogTail;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Keeps the newest entries of the log below a checkpoint, bounded twice. Only whole segments are
 * ever removed, so up to one more segment stays.
 *
 * @param directory of the log; a StoreFailedException says that it cannot be listed
 * @param entries that may stay at most
 * @param bytes that the closed segments behind the purged segments may have at most; the open
 *     segment has its length in advance
 * @param room whether the disk has room for more than that
 */
public record BoundedTail(Path directory, long entries, long bytes, BooleanSupplier room)
    implements LogTail {

  @Override
  public boolean hasRoom() {
    return room.getAsBoolean();
  }

  @Override
  public long purgeTo(long checkpoint) {
    long byBytes;
    try {
      byBytes = byBytes();
    } catch (IOException e) {
      throw new StoreFailedException(
          "the Raft log in " + directory + " cannot be listed: " + e.getMessage(), e);
    }
    return Math.min(checkpoint, Math.max(checkpoint - entries, byBytes));
  }

  /**
   * As {@link #purgeTo(long)}, for one of so many logs that share both bounds. While the disk has
   * room, the share does not cut off a replica that the whole tail would reach.
   *
   * @param heldByAll the last entry that all replicas are known to hold
   */
  public long purgeTo(long checkpoint, int logs, long heldByAll) {
    long share = new BoundedTail(directory, entries / logs, bytes / logs, room).purgeTo(checkpoint);
    return hasRoom() ? Math.max(purgeTo(checkpoint), Math.min(share, heldByAll - 1)) : share;
  }

  /* Measures the files on disk, so the result is right after a restart too. */
  private long byBytes() throws IOException {
    List<Segment> segments = Segment.in(directory);
    long sum = 0;
    for (int i = segments.size() - 1; i >= 0; i--) {
      Segment segment = segments.get(i);
      if (!segment.isOpen()) {
        sum += segment.file().toFile().length(); // 0 when it has just been purged
        if (sum > bytes) {
          return segment.end();
        }
      }
    }
    return -1;
  }
}
