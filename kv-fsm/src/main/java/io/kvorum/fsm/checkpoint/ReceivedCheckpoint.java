// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a checkpoint that have come from the leader so far. Ratis writes them, each attempt
 * into a folder of its own; it fsyncs nothing, and leaves the parts of interrupted attempts.
 *
 * <p>Thread-safe.
 */
final class ReceivedCheckpoint {

  private static final Logger LOG = LoggerFactory.getLogger(ReceivedCheckpoint.class);
  private static final String PREFIX = "snapshot-"; // of Ratis's folder; the copy's id follows
  private static final long SYNC_BYTES = 32L << 20;

  private final Path dir;

  // Guarded by this.
  private final Map<Path, Long> synced = new HashMap<>(); // length of each file when it was fsynced
  private long bytes; // since the last fsync

  ReceivedCheckpoint(Path dir) {
    this.dir = dir;
  }

  /**
   * Another part is about to be written.
   *
   * @param copy the id of the attempt
   * @param last whether Ratis installs the checkpoint with this part
   */
  synchronized void beforePart(String copy, long partBytes, boolean last) throws IOException {
    deleteBrokenOff(dir.resolve(PREFIX + copy));
    if (last || bytes >= SYNC_BYTES) {
      sync();
    }
    bytes += partBytes;
  }

  /* Only when Ratis has taken a part of the new attempt, which may come from a former leader. */
  private void deleteBrokenOff(Path current) throws IOException {
    if (!Files.exists(current)) {
      return;
    }
    for (Path each : DurableFiles.list(dir)) {
      if (!each.equals(current)) {
        LOG.info("deleting {}, left over from an interrupted checkpoint copy", each);
        DurableFiles.deleteTree(each);
        synced.keySet().removeIf(file -> file.startsWith(each));
      }
    }
  }

  /** Makes durable the parts that have come since the last sync. */
  synchronized void sync() throws IOException {
    bytes = 0;
    for (Path each : DurableFiles.deepestFirst(dir)) {
      long length = Files.isRegularFile(each) ? Files.size(each) : -1;
      if (length < 0 || synced.getOrDefault(each, -1L) != length) {
        DurableFiles.sync(each);
        synced.put(each, length);
      }
    }
  }

  /** Deletes all parts, unless one may be of a copy under way. Returns whether there are none. */
  synchronized boolean deleteIf(BooleanSupplier isIdle) throws IOException {
    for (Path each : DurableFiles.list(dir)) {
      if (!isIdle.getAsBoolean()) {
        return false;
      }
      DurableFiles.deleteTree(each);
      DurableFiles.sync(dir);
      synced.clear();
    }
    return true;
  }

  /** Ratis has put the checkpoint in place. */
  synchronized void installed() {
    synced.clear();
  }
}
