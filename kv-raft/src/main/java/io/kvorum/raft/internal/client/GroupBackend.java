// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.ReadOptions;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.ratis.GroupServer;
import io.kvorum.raft.internal.read.AppliedWaiters;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Serving;
import io.kvorum.raft.internal.txn.OpenTransaction;
import io.kvorum.raft.internal.txn.StoreId;
import io.kvorum.raft.internal.txn.TransactionView;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Runs transactions in one group: each body reads one snapshot. */
public final class GroupBackend
    implements TransactionBackend<GroupBackend.Snapshot, GroupBackend.Run> {

  private final CheckpointableStore store;
  private final GroupWrites writes;
  private final GroupServer server;
  private final AppliedWaiters applied;
  private final TimestampSource readTimestamps;
  private final Serving serving;
  private final StoreId storeId;

  public GroupBackend(
      CheckpointableStore store,
      GroupWrites writes,
      GroupServer server,
      AppliedWaiters applied,
      TimestampSource readTimestamps,
      Serving serving,
      StoreId storeId) {
    this.store = store;
    this.writes = writes;
    this.server = server;
    this.applied = applied;
    this.readTimestamps = readTimestamps;
    this.serving = serving;
    this.storeId = storeId;
  }

  /**
   * The snapshot that a run reads.
   *
   * @param isConfirmed whether it holds all that was acknowledged before, for certain
   */
  public record Snapshot(long readTs, boolean isConfirmed) {}

  /**
   * {@inheritDoc}
   *
   * <p>A leader asks nobody and waits for nothing: that the snapshot was the newest is found out
   * when the transaction commits. What a follower has applied may lack what its own callers have
   * just written, so a transaction there would often run in vain.
   */
  @Override
  public CompletableFuture<Snapshot> begin(Deadline deadline) {
    serving.check();
    return leadsWithAllBefore()
        ? CompletableFuture.completedFuture(new Snapshot(applied.lastCommitTs(), false))
        : newest(deadline);
  }

  /** Whether this replica leads, and has applied all that the leaders before it have answered. */
  private boolean leadsWithAllBefore() {
    return server.isReadyLeader() && applied.applied().term() == server.term();
  }

  /** A run of a body in this group. */
  public record Run(OpenTransaction transaction) implements TransactionView {

    @Override
    public void end() {
      transaction.end();
    }

    @Override
    public void checkUnspoilt() {
      transaction.checkUnspoilt();
    }

    @Override
    public boolean isReadOnly() {
      return transaction.isReadOnly();
    }

    @Override
    public boolean hasListener() {
      return transaction.hasListener();
    }

    @Override
    public void committed(Commit commit) {
      transaction.committed(commit);
    }
  }

  @Override
  public Run open(Snapshot start, Deadline deadline) {
    return new Run(new OpenTransaction(store, writes.checks(), start.readTs()));
  }

  @Override
  public CompletableFuture<Snapshot> confirm(Snapshot start, Run run, Deadline deadline) {
    return start.isConfirmed()
        ? CompletableFuture.completedFuture(start)
        : newest(deadline).thenApply(newest -> newest.readTs() == start.readTs() ? start : newest);
  }

  @Override
  public GroupWrites.Submitted commit(
      Run run, Function<OpenTransaction, TransactionRequest> request, Deadline deadline) {
    return writes.transaction(run.transaction(), request, deadline);
  }

  @Override
  public Snapshot at(byte[] key, long readTs) {
    return new Snapshot(readTs, false);
  }

  @Override
  public GroupWrites groupOf(byte[] key) {
    return writes;
  }

  @Override
  public Map<GroupWrites, OpenTransaction> parts(Run run) {
    return Map.of(writes, run.transaction());
  }

  @Override
  public Object store() {
    return writes;
  }

  @Override
  public StoreId storeId() {
    return storeId;
  }

  private CompletableFuture<Snapshot> newest(Deadline deadline) {
    return readTimestamps
        .find(ReadOptions.linearizable(), deadline)
        .thenApply(readTs -> new Snapshot(readTs, true));
  }
}
