// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.blob.BlobRepair;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.raft.internal.group.blob.NodeBlobs;
import io.kvorum.raft.internal.group.disk.Scrubber;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.group.write.WriteBudget;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;

/**
 * The node context: all resources that the groups of a node share, except the port.
 *
 * @param group the settings of the group that uses this context
 * @param stores opens the replicated stores, which share their memory
 * @param privateStore the key space of this replica alone
 * @param scheduler for all timers
 * @param threads run asynchronous calls, and the callbacks of users' futures
 * @param answerers read the stores for other nodes and for clients
 * @param reserve guards the disk
 * @param blobs of large values
 * @param blobRepair keeps the blobs in step with the groups
 * @param scrubber verifies the files of all groups
 * @param rewrites lets one group at a time rewrite its files for an erasure
 * @param logs bounds the logs of all groups on the disk
 * @param writes bounds the writes in flight of all groups
 */
public record NodeContext(
    GroupSettings group,
    NodeMemory memory,
    DataDirectory directory,
    Environment.Stores stores,
    CheckpointableStore privateStore,
    Scheduler scheduler,
    CallThreads threads,
    ExecutorService answerers,
    DiskReserve reserve,
    NodeBlobs blobs,
    BlobRepair blobRepair,
    Scrubber scrubber,
    Semaphore rewrites,
    LogBudget logs,
    WriteBudget writes) {

  private static final int MAX_BLOBS = 8;
  private static final Duration FETCH_EVERY = Duration.ofSeconds(5);
  private static final int ANSWERERS = 4;
  private static final int POLLS = 10;

  /** Opens the resources; {@code opened} closes them again when a later step of the start fails. */
  public static NodeContext open(GroupSettings first, NodeMemory memory, Closer opened) {
    NodeSettings settings = first.node();
    String id = settings.self().id();
    DataDirectory directory = opened.add(DataDirectory.open(first));
    Environment.Stores stores =
        opened.add(
            settings
                .environment()
                .stores(settings.storeOptions().withMemoryBudget(memory.store())));
    CheckpointableStore privateStore =
        opened.add(
            settings
                .environment()
                .store(
                    directory.local(),
                    settings
                        .storeOptions()
                        // The direct family always fsyncs, and no other family writes to this
                        // store.
                        .withFsmSyncMode(SyncMode.SYNC)
                        .withMemoryBudget(memory.local())));
    Scheduler scheduler = opened.add(settings.scheduler().open(id));
    DiskReserve reserve =
        new DiskReserve(id, settings.diskReserveBytes(), settings.freeBytes(), scheduler);
    long halfInFlight = settings.maxBytes() / 2 / BlobStore.BLOB_BYTES;
    int atOnce = (int) Math.max(2, Math.min(halfInFlight, MAX_BLOBS));
    BlobStore blobStore = BlobStore.open(directory.blobs());
    NodeBlobs blobs = opened.add(NodeBlobs.open(id, blobStore, atOnce, reserve, scheduler));
    // The remains of an interrupted write are searched for as often as such a write may stand
    // still.
    Duration deleteAfter = settings.uploadTimeToLive().dividedBy(POLLS);
    BlobRepair blobRepair =
        opened.add(
            new BlobRepair(
                id,
                blobStore,
                blobs.readers(),
                () -> GroupFolder.withStore(directory, first.cluster()),
                FETCH_EVERY,
                deleteAfter,
                scheduler));
    ExecutorService answerers = scheduler.pool("kvorum-" + id + "-asked", ANSWERERS);
    AutoCloseable _ = opened.add(answerers::shutdownNow);
    return new NodeContext(
        first,
        memory,
        directory,
        stores,
        privateStore,
        scheduler,
        new CallThreads(id, scheduler),
        answerers,
        reserve,
        blobs,
        blobRepair,
        opened.add(Scrubber.start(scheduler, blobStore)),
        new Semaphore(1),
        new LogBudget(scheduler),
        new WriteBudget(settings.maxRequests(), settings.maxBytes()));
  }

  /**
   * The context of an additional group: a directory and a share of the timer of its own, and
   * everything else in common with the first group.
   */
  public NodeContext forGroup(GroupSettings ofGroup, Closer opened) {
    DataDirectory itsDirectory = opened.add(DataDirectory.open(ofGroup));
    return new NodeContext(
        ofGroup,
        memory,
        itsDirectory,
        stores.lean(),
        privateStore,
        opened.add(scheduler.share()),
        threads,
        answerers,
        reserve,
        blobs,
        blobRepair,
        scrubber,
        rewrites,
        logs,
        writes);
  }

  /** The settings that all groups share. */
  public NodeSettings settings() {
    return group.node();
  }

  /** The name of this replica. */
  public String id() {
    return group.self().id();
  }

  /** The audit log, with the names of this node and group. */
  public Audit audit() {
    return new Audit(id(), group.cluster(), scheduler());
  }
}
