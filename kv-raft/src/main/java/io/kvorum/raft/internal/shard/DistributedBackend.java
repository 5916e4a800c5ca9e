// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.TransactionBackend;
import io.kvorum.raft.internal.client.WriteResults;
import io.kvorum.raft.internal.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.txn.DistributedTransaction;
import io.kvorum.raft.internal.txn.OpenTransaction;
import io.kvorum.raft.internal.txn.StoreId;
import io.kvorum.store.ArgumentChecks;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A body reads each group at the timestamp that is the newest there when it first
 * touches the group. So it may see states of different moments. If it writes, that does no harm: each
 * group checks what was read in it, and keeps it as it is until all have checked; the transaction
 * happens at that moment. If it writes nothing, has thrown, or knows its timestamp, and has touched
 * more than one group, it runs again at one cut through all of them.
 */

/** Runs transactions over several groups. */
final class DistributedBackend
    implements TransactionBackend<DistributedBackend.Start, DistributedTransaction> {

  private final Shards shards;
  private final StoreId storeId;

  DistributedBackend(Shards shards, StoreId storeId) {
    this.shards = shards;
    this.storeId = storeId;
  }

  @Override
  public StoreId storeId() {
    return storeId;
  }

  /**
   * Where a run begins.
   *
   * @param table where the keys are
   * @param cut the timestamp that it reads at in all groups; 0: the newest in each
   * @param group the only group for which {@code ts} was confirmed; null: none
   */
  record Start(RouteTable table, long cut, @Nullable String group, long ts) {}

  @Override
  public CompletableFuture<Start> begin(Deadline deadline) {
    return CompletableFuture.completedFuture(new Start(shards.table(), 0, null, 0));
  }

  @Override
  public DistributedTransaction open(Start start, Deadline deadline) {
    return new DistributedTransaction(start.table().routes(), new Snapshots(start, deadline));
  }

  private final class Snapshots implements DistributedTransaction.Snapshots {

    private final Start start;
    private final Deadline deadline;
    private final Set<String> confirmed = new HashSet<>();

    Snapshots(Start start, Deadline deadline) {
      this.start = start;
      this.deadline = deadline;
    }

    @Override
    public StoreReader store(String group) {
      return shards.get(group).store();
    }

    @Override
    public ArgumentChecks checks(String group) {
      return shards.get(group).writes().checks();
    }

    @Override
    public long begin(String group) {
      Shard shard = shards.get(group);
      if (start.cut() != 0) {
        ReadOptions at = ReadOptions.at(start.cut());
        return Waiting.until(
            deadline, shard.timestamps().find(at, deadline), UnavailableException::new);
      } else if (!group.equals(start.group()) && shard.access().isLedHere()) {
        return shard.lastCommitTs();
      }
      confirmed.add(group);
      return group.equals(start.group()) ? start.ts() : newest(shard, deadline);
    }

    @Override
    public boolean isConfirmed(String group) {
      return start.cut() != 0 || confirmed.contains(group);
    }

    @Override
    public long ofAll() {
      return start.cut();
    }
  }

  private static long newest(Shard shard, Deadline deadline) {
    return Waiting.until(
        deadline,
        shard.timestamps().find(ReadOptions.linearizable(), deadline),
        UnavailableException::new);
  }

  @Override
  public CompletableFuture<Start> confirm(
      Start start, DistributedTransaction run, Deadline deadline) {
    return newest(start, run, deadline)
        .thenComposeAsync( // it may ask other nodes
            newest ->
                !newest.equals(start) || isHeld(run)
                    ? CompletableFuture.completedFuture(newest)
                    : moved(start, deadline),
            shards.threads().users());
  }

  private CompletableFuture<Start> newest(
      Start start, DistributedTransaction run, Deadline deadline) {
    RouteTable table = start.table();
    if (start.cut() != 0) {
      return CompletableFuture.completedFuture(start);
    } else if (run.isMistaken() || run.parts().size() > 1) {
      return shards
          .globalTimestamps()
          .find(ReadOptions.linearizable(), deadline)
          .thenApply(ts -> new Start(table, ts, null, 0));
    }
    for (Map.Entry<String, OpenTransaction> part : run.parts().entrySet()) { // at most one
      if (!run.snapshots().isConfirmed(part.getKey())) {
        return shards
            .get(part.getKey())
            .timestamps()
            .find(ReadOptions.linearizable(), deadline)
            .thenApply(
                ts ->
                    ts == part.getValue().readTimestamp()
                        ? start
                        : new Start(table, 0, part.getKey(), ts));
      }
    }
    return CompletableFuture.completedFuture(start);
  }

  /* Whether each group did hold what was read there. */
  private boolean isHeld(DistributedTransaction run) {
    return run.parts().entrySet().stream()
        .allMatch(
            part -> {
              TransactionRequest read = part.getValue().request();
              OwnedRanges held = shards.get(part.getKey()).held();
              return Stream.concat(
                      read.readRanges().stream(), read.readKeys().stream().map(KeyRange::only))
                  .allMatch(keys -> held.areReadable(keys, read.startTs()));
            });
  }

  /* Some keys are on their way: the body runs again where they are, or nearly so. */
  private CompletableFuture<Start> moved(Start start, Deadline deadline) {
    return new Rerouting(shards)
        .newer(start.table(), deadline)
        .thenCompose(
            table ->
                start.cut() == 0
                    ? CompletableFuture.completedFuture(new Start(table, 0, null, 0))
                    : shards
                        .globalTimestamps()
                        .find(ReadOptions.linearizable(), deadline)
                        .thenApply(ts -> new Start(table, ts, null, 0)));
  }

  /* Two groups may have shown two moments, and one may have had nothing left of keys that moved. */
  @Override
  public boolean isTorn(DistributedTransaction run) {
    return !run.parts().isEmpty();
  }

  @Override
  public boolean canCommit(DistributedTransaction run) {
    return !run.isMistaken();
  }

  @Override
  public Start at(byte[] key, long readTs) {
    RouteTable table = shards.table();
    return new Start(table, 0, table.routes().groupOf(key), readTs);
  }

  @Override
  public GroupWrites groupOf(byte[] key) {
    return shards.get(shards.table().routes().groupOf(key)).writes();
  }

  @Override
  public Map<GroupWrites, OpenTransaction> parts(DistributedTransaction run) {
    Map<GroupWrites, OpenTransaction> parts = new LinkedHashMap<>();
    run.parts().forEach((group, part) -> parts.put(shards.get(group).writes(), part));
    return parts;
  }

  @Override
  public GroupWrites.Submitted commit(
      DistributedTransaction run,
      Function<OpenTransaction, TransactionRequest> request,
      Deadline deadline) {
    Map<Shard, OpenTransaction> parts = new LinkedHashMap<>();
    run.parts()
        .forEach(
            (group, part) -> {
              if (!part.isEmpty()) {
                parts.put(shards.get(group), part);
              }
            });
    if (parts.size() > 1) {
      return orMoved(new TwoPhaseCommit(parts, deadline).submit());
    }
    Map.Entry<Shard, OpenTransaction> part = parts.entrySet().iterator().next();
    Shard shard = part.getKey();
    return orMoved(
        GroupIds.ofAll(shard.writes().transaction(part.getValue(), request, deadline), shard));
  }

  /* What a group does not hold any more is a conflict: the body runs again where the keys are. */
  private GroupWrites.Submitted orMoved(GroupWrites.Submitted submitted) {
    return new GroupWrites.Submitted(
        submitted.deadline(),
        submitted.giveUp(),
        submitted
            .commit()
            .exceptionallyCompose(
                error ->
                    WrongShardException.isReasonOf(error)
                        ? new Rerouting(shards)
                            .newer(shards.table(), submitted.deadline())
                            .thenCompose(
                                table ->
                                    CompletableFuture.failedFuture(WriteResults.startTooOld(0)))
                        : CompletableFuture.failedFuture(error)));
  }

  @Override
  public Object store() {
    return shards;
  }
}
