// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.observe.NodeStatistics;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/** The disk usage of a replica. Thread-safe. */
public final class DiskUse {

  private final FolderSize log;
  private final FolderSize checkpoints;
  private final FolderSize blobs;
  private final LongSupplier store;
  private final DiskReserve reserve;

  /**
   * @param log the folder of the Raft log's files
   * @param checkpoints the folder that holds all checkpoints
   * @param blobs the folder of large values; missing in all groups of a node but the first
   * @param store returns the total size of the replicated store's files
   */
  public DiskUse(
      Path log,
      Path checkpoints,
      Path blobs,
      LongSupplier store,
      DiskReserve reserve,
      Ticker ticker) {
    this.log = new FolderSize(log, ticker);
    this.checkpoints = new FolderSize(checkpoints, ticker);
    this.blobs = new FolderSize(blobs, ticker);
    this.store = store;
    this.reserve = reserve;
  }

  NodeStatistics.Disk now() {
    reserve.poll();
    return new NodeStatistics.Disk(
        log.bytes(),
        checkpoints.bytes(),
        store.getAsLong() + blobs.bytes(),
        reserve.freeBytes(),
        reserve.reserveBytes());
  }
}
