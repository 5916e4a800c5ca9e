// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.group.blob.BlobBacklog;
import io.kvorum.raft.internal.group.blob.BlobSource;
import io.kvorum.raft.internal.group.blob.BlobUser;
import io.kvorum.raft.internal.group.blob.KeyList;
import io.kvorum.raft.internal.group.health.CaughtUp;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The blobs that the store of one group refers to. Thread-safe. */
final class GroupBlobs implements BlobUser, CaughtUp.Blobs {

  private final CheckpointableStore store;
  private final AppliedWaiters applied;
  private final TimestampSource readTimestamps;
  private final BlobSource source;
  private final NodeContext context;
  private final BlobBacklog backlog;
  private volatile boolean isStalled; // the newest fetch waits for a member that does not answer

  /**
   * @param others names of the other members
   */
  GroupBlobs(
      NodeContext context,
      ReplicaState state,
      TimestampSource readTimestamps,
      BlobSource source,
      Supplier<Set<String>> others) {
    this.store = state.store();
    this.applied = state.applied();
    this.readTimestamps = readTimestamps;
    this.source = source;
    this.context = context;
    this.backlog =
        new BlobBacklog(
            context.id() + " of " + context.group().cluster(),
            () -> state.applied().applied().index(),
            others,
            context.scheduler()::nanos);
  }

  @Override
  public long catchUp(Deadline deadline) {
    return readTimestamps.awaitNewest(deadline);
  }

  @Override
  public long visit(Consumer<Blob> visitor) {
    return BlobReads.visit(store, visitor);
  }

  @Override
  public boolean fetch(Blob blob, Deadline deadline) {
    try {
      boolean isHere = source.fetch(blob, deadline);
      isStalled = false;
      return isHere;
    } catch (KvException e) {
      isStalled = e instanceof UnavailableException;
      throw e;
    }
  }

  @Override
  public BlobBacklog backlog() {
    return backlog;
  }

  @Override
  public int lost() {
    return backlog.lost();
  }

  /* A second caller gets the result of the first caller's scan. */
  @Override
  public synchronized void require(long index) {
    if (backlog.await(index)) {
      if (refersToNone()) {
        backlog.noneAt(index);
      } else {
        context.blobRepair().wake();
      }
    }
  }

  @Override
  public Optional<String> lacking(long index) {
    if (backlog.isDone(index, CaughtUp.MAX_DELAY)) {
      return Optional.empty();
    }
    int wanted = backlog.wanted();
    return Optional.of(
        wanted == 0 ? "it is checking for missing blobs of large values" : toFetch(wanted));
  }

  /* Most groups have no large values, and need not wait for the keeper. */
  private boolean refersToNone() {
    try {
      return store.scanRecords(BlobReads.records(), 1).isEmpty();
    } catch (IllegalStateException | KvException e) {
      return false; // the store is being replaced or has failed: the keeper looks later
    }
  }

  private String toFetch(int blobs) {
    return blobs
        + " parts of large values are still to be fetched"
        + (isStalled ? ", and no reachable member has supplied them" : "");
  }

  /* A silent member may hold the only copy, so only the operator can give that copy up. */
  private String advice(Set<Blob> missing) {
    return ". They belong to the keys "
        + KeyList.shown(BlobReads.keys(store, missing))
        + ". Start the unreachable members. If a disk is permanently lost, start its member"
        + " on an empty directory: blobs that no member holds then count as lost";
  }

  /** Tells another replica, or this one, whether nothing is missing here. */
  CompletableFuture<PeerAnswer> answer(PeerRequest.HoldsBlobs request) {
    return applied
        .await(request.index())
        .thenApplyAsync(
            position -> {
              if (request.upload() == 0) {
                require(request.index());
              }
              if (request.upload() != 0 || lacking(request.index()).isPresent()) {
                Set<Blob> missing = missing(request.upload());
                if (!missing.isEmpty()) {
                  String advice = isStalled && request.upload() == 0 ? advice(missing) : "";
                  throw new UnavailableException(toFetch(missing.size()) + advice, null);
                }
              }
              return new PeerAnswer.Done();
            },
            context.blobs().threads());
  }

  /* The missing blobs of one upload; for 0, all missing blobs except the lost ones. */
  private Set<Blob> missing(long upload) {
    Set<Blob> missing = new LinkedHashSet<>();
    Consumer<Blob> visitor =
        blob -> {
          if (!source.has(blob)) {
            missing.add(blob);
          }
        };
    try {
      if (upload == 0) {
        var _ = visit(visitor);
        backlog.dropLost(missing);
      } else {
        BlobReads.visit(store, upload, visitor);
      }
      return missing;
    } catch (IllegalStateException e) { // a copy of the whole store takes its place
      throw new UnavailableException(
          "the store cannot be read at the moment because it is being replaced or closed; try"
              + " again",
          e);
    }
  }
}
