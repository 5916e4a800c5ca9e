// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.commits;

import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.WriteResults;
import io.kvorum.raft.internal.client.txn.Committer;
import io.kvorum.raft.internal.client.txn.DistributedTransaction;
import io.kvorum.raft.internal.client.txn.OpenTransaction;
import io.kvorum.raft.internal.client.txn.TransactionPart;
import io.kvorum.raft.internal.cluster.shard.routes.GroupIds;
import io.kvorum.raft.internal.cluster.shard.routes.NewerRoutes;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.group.turns.CallPriority;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Commits the runs of one call in their groups, and keeps its age from run to run. Thread-safe. */
public final class Contender implements Committer<DistributedTransaction> {

  private final ShardDirectory shards;
  private final OpenCommits openCommits;
  private final SettledBatches settled;
  private final CallPriority priority;
  private volatile CompletableFuture<Boolean> sent = CompletableFuture.completedFuture(true);

  public Contender(ShardDirectory shards, OpenCommits openCommits, SettledBatches settled) {
    this.shards = shards;
    this.openCommits = openCommits;
    this.settled = settled;
    this.priority = new CallPriority(shards.scheduler());
  }

  @Override
  public GroupWrites.Submitted commit(DistributedTransaction run, Deadline deadline) {
    sent = CompletableFuture.completedFuture(true);
    Map<Shard, TransactionRequest> parts = new LinkedHashMap<>();
    for (Map.Entry<String, OpenTransaction> part : run.parts().entrySet()) {
      if (!part.getValue().isEmpty()) {
        Shard shard = shards.get(part.getKey());
        GroupWrites.Submitted tooOld =
            TransactionPart.makeReady(shard.writes(), part.getValue(), deadline);
        if (tooOld != null) {
          return GroupIds.ofAll(tooOld, shard);
        }
        parts.put(shard, part.getValue().request());
      }
    }
    Priority rank =
        priority.of(
            parts.keySet().stream().map(shard -> shard.writes().arbiter()).toList(),
            parts.values().stream().mapToLong(TransactionRequest::startTs).max().orElseThrow());
    parts.replaceAll((shard, part) -> part.with(rank));
    return followed(
        parts.size() == 1 ? inOnePhase(run, parts, deadline) : inTwoPhases(run, parts, deadline),
        parts.keySet());
  }

  private GroupWrites.Submitted inOnePhase(
      DistributedTransaction run, Map<Shard, TransactionRequest> parts, Deadline deadline) {
    Shard shard = parts.keySet().iterator().next();
    return GroupIds.ofAll(
        partIn(shard, run).commitAlone(parts.values().iterator().next(), priority::ended, deadline),
        shard);
  }

  private TransactionPart partIn(Shard shard, DistributedTransaction run) {
    return new TransactionPart(
        shard.access(),
        Objects.requireNonNull(run.parts().get(shard.name())),
        shards.threads().background());
  }

  /* A part that has read nothing needs no check of versions, unless the body was told its timestamp. */
  private GroupWrites.Submitted inTwoPhases(
      DistributedTransaction run, Map<Shard, TransactionRequest> parts, Deadline deadline) {
    parts.replaceAll((shard, part) ->
        part.readsNothing() && run.snapshots().ofAll() == 0
            ? part.startingAt(TransactionRequest.BLIND)
            : part);
    TwoPhaseCommit commit =
        new TwoPhaseCommit(
            parts,
            shard -> partIn(shard, run),
            run.hasListener(),
            priority::ended,
            settled,
            openCommits,
            deadline);
    sent = commit.sent();
    return commit.submit();
  }

  /* A key that a group does not hold any more is a conflict: the body runs again where the keys
   * are. */
  private GroupWrites.Submitted followed(
      GroupWrites.Submitted submitted, Collection<Shard> groups) {
    return new GroupWrites.Submitted(
        submitted.deadline(),
        submitted.giveUp(),
        submitted
            .commit()
            .thenApply(commit -> {
              groups.forEach(shard -> priority.committedIn(shard.writes().arbiter()));
              return commit;
            })
            .exceptionallyCompose(error ->
                WrongShardException.isReasonOf(error)
                    ? NewerRoutes.find(shards, shards.table(), 0, submitted.deadline())
                        .thenCompose(
                            table -> CompletableFuture.failedFuture(WriteResults.startTooOld(0)))
                    : CompletableFuture.failedFuture(error)));
  }

  @Override
  public CompletableFuture<Boolean> sent() {
    return sent;
  }

  @Override
  public CallPriority priority() {
    return priority;
  }
}
