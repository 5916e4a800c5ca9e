// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.group;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.PartReads;
import io.kvorum.fsm.wire.Part;
import io.kvorum.raft.backup.BackupParts;
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.call.Waiting;
import io.kvorum.raft.health.CaughtUp;
import io.kvorum.raft.host.Host;
import io.kvorum.raft.parts.PartBacklog;
import io.kvorum.raft.parts.PartSource;
import io.kvorum.raft.parts.PartUser;
import io.kvorum.raft.peer.PeerAnswer;
import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.read.AppliedWaiters;
import io.kvorum.raft.read.ReadPoint;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The parts that the store of one group refers to. Thread-safe. */
final class GroupParts implements PartUser, CaughtUp.Parts {

  private final CheckpointableStore store;
  private final AppliedWaiters applied;
  private final ReadPoint readPoints;
  private final PartSource source;
  private final Host host;
  private final PartBacklog backlog;
  private volatile boolean isStalled; // the newest fetch waits for a member that does not answer

  /**
   * @param others names of the other members
   */
  GroupParts(
      Host host,
      ReplicaState state,
      ReadPoint readPoints,
      PartSource source,
      Supplier<Set<String>> others) {
    this.store = state.store();
    this.applied = state.applied();
    this.readPoints = readPoints;
    this.source = source;
    this.host = host;
    this.backlog =
        new PartBacklog(
            host.id() + " of " + host.settings().cluster(),
            () -> state.applied().applied().index(),
            others,
            System::nanoTime);
  }

  @Override
  public long catchUp(Deadline deadline) {
    return Waiting.until(
        deadline, readPoints.find(ReadOptions.linearizable(), deadline), UnavailableException::new);
  }

  @Override
  public long visit(Consumer<Part> visitor) {
    return PartReads.visit(store, visitor);
  }

  @Override
  public boolean fetch(Part part, Deadline deadline) {
    try {
      boolean isHere = source.fetch(part, deadline);
      isStalled = false;
      return isHere;
    } catch (KvException e) {
      isStalled = e instanceof UnavailableException;
      throw e;
    }
  }

  @Override
  public PartBacklog backlog() {
    return backlog;
  }

  @Override
  public int lost() {
    return backlog.lost();
  }

  @Override
  public Optional<String> lacking(long index) {
    synchronized (this) { // a second caller gets the result of the first one's look
      if (backlog.await(index)) {
        if (refersToNone()) {
          backlog.noneAt(index);
        } else {
          host.keeper().wake();
        }
      }
    }
    if (backlog.isDone(index, CaughtUp.MOST_DELAY)) {
      return Optional.empty();
    }
    int wanted = backlog.wanted();
    return Optional.of(
        wanted == 0 ? "it looks for missing parts of large values" : toFetch(wanted));
  }

  /* Most groups have no large values, and need not wait for the keeper. */
  private boolean refersToNone() {
    try {
      return store.scanRecords(PartReads.records(), 1).isEmpty();
    } catch (IllegalStateException | KvException e) {
      return false; // the store is being replaced or has failed: the keeper looks later
    }
  }

  private String toFetch(int parts) {
    return parts
        + " parts of large values are still to be fetched"
        + (isStalled ? ", and no member that answers has given them" : "");
  }

  /* A silent member may hold the only copy, so only the operator can give it up. */
  private String advice(Set<Part> missing) {
    return ". They belong to the keys "
        + BackupParts.shown(PartReads.keys(store, missing))
        + ". Start the silent members. If a disk is gone for good, start its member on an empty"
        + " directory: parts that no member holds then count as lost";
  }

  /** Tells another replica, or this one, whether nothing is missing here. */
  CompletableFuture<PeerAnswer> answer(PeerRequest.HoldsParts request) {
    return applied
        .await(request.index())
        .thenApplyAsync(
            position -> {
              if (request.upload() != 0 || lacking(request.index()).isPresent()) {
                Set<Part> missing = missing(request.upload());
                if (!missing.isEmpty()) {
                  String advice = isStalled && request.upload() == 0 ? advice(missing) : "";
                  throw new UnavailableException(toFetch(missing.size()) + advice, null);
                }
              }
              return new PeerAnswer.Done();
            },
            host.parts().threads());
  }

  /* Of one upload; or 0: of all, but for the lost ones. */
  private Set<Part> missing(long upload) {
    Set<Part> missing = new LinkedHashSet<>();
    Consumer<Part> visitor =
        part -> {
          if (!source.has(part)) {
            missing.add(part);
          }
        };
    try {
      if (upload == 0) {
        long unused = visit(visitor);
        backlog.dropLost(missing);
      } else {
        PartReads.visit(store, upload, visitor);
      }
      return missing;
    } catch (IllegalStateException e) { // a copy of the whole store takes its place
      throw new UnavailableException("the store cannot be read at the moment", e);
    }
  }
}
