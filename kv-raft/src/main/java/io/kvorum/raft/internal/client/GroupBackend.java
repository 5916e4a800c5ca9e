// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.ReadOptions;
import io.kvorum.raft.internal.client.txn.OpenTransaction;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Runs transactions in one group: each body reads one snapshot. */
final class GroupBackend implements TransactionBackend<GroupBackend.Snapshot, OpenTransaction> {

  private final GroupClient group;
  private final GroupWrites writes;

  private final Executor threads;

  GroupBackend(GroupClient group, Executor threads) {
    this.threads = threads;
    this.group = group;
    this.writes = group.writes();
  }

  /**
   * The snapshot that a run reads.
   *
   * @param isConfirmed whether it holds every write that was acknowledged before, for certain
   */
  public record Snapshot(long readTs, boolean isConfirmed) {}

  /**
   * {@inheritDoc}
   *
   * <p>A leader asks no other replica and does not wait: the snapshot is validated when the
   * transaction commits. Another replica lags behind, and asks for the newest snapshot.
   */
  @Override
  public CompletableFuture<Snapshot> begin(Deadline deadline) {
    group.lifecycle().check();
    OptionalLong own = group.leaderTimestamp();
    return own.isPresent()
        ? CompletableFuture.completedFuture(new Snapshot(own.getAsLong(), false))
        : newest(deadline);
  }

  /**
   * {@inheritDoc}
   *
   * <p>A follower that keeps up asks no other replica either.
   */
  @Override
  public CompletableFuture<Snapshot> beginFirst(Deadline deadline) {
    if (!group.followsClosely()) {
      return begin(deadline);
    }
    group.lifecycle().check();
    return group.unconfirmedTimestamp(deadline).thenApply(readTs -> new Snapshot(readTs, false));
  }

  @Override
  public OpenTransaction open(Snapshot start, Deadline deadline) {
    return new OpenTransaction(
        group.store(deadline), writes.checks(), start.readTs(), writes.scheduler());
  }

  @Override
  public CompletableFuture<Snapshot> confirm(
      Snapshot start, OpenTransaction run, Deadline deadline) {
    return start.isConfirmed() && !run.hasReadAhead()
        ? CompletableFuture.completedFuture(start)
        : newest(deadline).thenApply(newest -> newest.readTs() == start.readTs() ? start : newest);
  }

  @Override
  public Committer<OpenTransaction> committer() {
    return (open, request, deadline) -> {
      GroupWrites.Submitted tooOld = writes.makeReady(open, deadline);
      return tooOld != null
          ? tooOld
          : new TransactionPart(group, open, threads)
              .commitAlone(request.apply(open), outcome -> {}, deadline);
    };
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
  public Map<GroupWrites, OpenTransaction> parts(OpenTransaction run) {
    return Map.of(writes, run);
  }

  private CompletableFuture<Snapshot> newest(Deadline deadline) {
    return group
        .timestamps()
        .find(ReadOptions.linearizable(), deadline)
        .thenApply(readTs -> new Snapshot(readTs, true));
  }
}
