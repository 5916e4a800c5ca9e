// SPDX-License-Identifier: Apache-2.0
/**
 * How a replica looks after its disk.
 *
 * <p><b>DiskHealth.</b> A replica is unfit to lead while its disk is slow, low on space, or holds a
 * damaged file ({@code DiskHealth}). An unfit leader hands over if the fit replicas are a majority
 * without that leader. Otherwise every write would need an unfit disk all the same. Slow means far
 * slower than that majority, so equally slow disks move nothing.
 *
 * <p><b>Scrubbing.</b> One {@code Scrubber} for each node reads table files, checkpoints and blobs
 * at a bounded rate. A damaged blob counts as missing, and is fetched. A damaged checkpoint is
 * taken anew. A damaged table file has no equal elsewhere, because each replica compacts by itself,
 * so the whole store is copied ({@code StoreRepair}). The log and the votes stay as they are.
 *
 * <p><b>Space.</b> RocksDB compacts as it is written to. {@code FileMaintenance} compacts a store
 * of which enough was collected, and the ranges in which scans keep stepping over tombstones. It
 * renews the checkpoint that has links to the old files: after a compaction of the whole store, and
 * when the disk is nearly low.
 */
@NullMarked
package io.kvorum.raft.internal.group.disk;

import org.jspecify.annotations.NullMarked;
