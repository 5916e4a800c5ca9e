// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.txn.Committer;
import io.kvorum.raft.internal.client.txn.DistributedTransaction;
import io.kvorum.raft.internal.client.txn.KeySet;
import io.kvorum.raft.internal.client.txn.OpenTransaction;
import io.kvorum.raft.internal.client.txn.TransactionBackend;
import io.kvorum.raft.internal.cluster.shard.commits.Contender;
import io.kvorum.raft.internal.cluster.shard.commits.SettledBatches;
import io.kvorum.raft.internal.cluster.shard.reads.Snapshots;
import io.kvorum.raft.internal.cluster.shard.routes.NewerRoutes;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.TailView;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.store.ArgumentChecks;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/*
 * Implementation notes. A body reads each group at the timestamp that is the newest there when it
 * first touches the group. So it may see states of different moments. If it writes, that does no
 * harm: each group checks the reads made in it, and keeps these keys unchanged until all groups
 * have checked; the transaction happens at that moment. If it writes nothing or has thrown, its
 * reads are confirmed afterwards, by the locks on the keys that it has read. If these keys lie in
 * several groups, the body runs again at a snapshot of these keys. A run that then reads other keys
 * gets a snapshot of their whole groups, so the number of runs has a bound. A body that asks for
 * its timestamp runs again at one timestamp of all keys.
 */

/** Runs transactions over several groups. */
final class DistributedBackend
    implements TransactionBackend<DistributedBackend.Start, DistributedTransaction> {

  private final Shards shards;

  private final SettledBatches settled = new SettledBatches();

  DistributedBackend(Shards shards) {
    this.shards = shards;
  }

  /**
   * The start state of a run.
   *
   * @param table where the keys are
   * @param cut the timestamp at which the run reads in all groups; 0: the newest in each
   * @param timestamps at which it reads some of the groups
   * @param confirmed the keys of which these timestamps show one moment of the call
   * @param isFirst whether it is the first run, in which a follower that keeps up asks no other
   *     replica
   * @param moves how many runs in a row have met keys on their way to another group
   */
  record Start(
      RouteTable table,
      long cut,
      Map<String, Long> timestamps,
      KeySet confirmed,
      boolean isFirst,
      int moves) {

    Start(RouteTable table, long cut, Map<String, Long> timestamps, KeySet confirmed) {
      this(table, cut, timestamps, confirmed, false, 0);
    }

    Start(RouteTable table, long cut) {
      this(table, cut, Map.of(), KeySet.NONE);
    }
  }

  @Override
  public CompletableFuture<Start> begin(Deadline deadline) {
    return CompletableFuture.completedFuture(new Start(shards.table(), 0));
  }

  @Override
  public CompletableFuture<Start> beginFirst(Deadline deadline) {
    return CompletableFuture.completedFuture(
        new Start(shards.table(), 0, Map.of(), KeySet.NONE, true, 0));
  }

  @Override
  public DistributedTransaction open(Start start, boolean seesTail, Deadline deadline) {
    return new DistributedTransaction(
        start.table().routes(), new Reads(start, seesTail, deadline), shards.scheduler());
  }

  private final class Reads implements DistributedTransaction.Snapshots {

    private final Start start;
    private final boolean seesTail;
    private final Deadline deadline;
    private final Map<String, GroupClient.Newest> confirmed = new HashMap<>();

    Reads(Start start, boolean seesTail, Deadline deadline) {
      this.seesTail = seesTail;
      this.start = start;
      this.deadline = deadline;
    }

    @Override
    public StoreReader store(String group) {
      return shards.get(group).access().store(deadline);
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
            deadline,
            shard.timestamps().find(ReadKeys.all(), at, deadline),
            UnavailableException::new);
      } else if (start.timestamps().containsKey(group)) {
        return Snapshots.of(start.timestamps(), group);
      } else if (shard.access().isLedHere()) {
        return shard.lastCommitTs();
      } else if (start.isFirst() && shard.access().followsClosely()) {
        return Waiting.until(
            deadline, shard.access().unconfirmedTimestamp(deadline), UnavailableException::new);
      }
      // No lock is checked: the keys are not known yet.
      GroupClient.Newest newest =
          Waiting.until(
              deadline, shard.access().newestWithPhases(deadline), UnavailableException::new);
      confirmed.put(group, newest);
      return newest.ts();
    }

    @Override
    public TailView pending(String group, long readTs) {
      return seesTail ? shards.get(group).writes().arbiter().tail().viewAt(readTs) : TailView.EMPTY;
    }

    @Override
    public boolean isConfirmed(String group) {
      return start.cut() != 0 || confirmed.containsKey(group);
    }

    @Override
    public boolean isFinal(String group, List<KeyRange> read) {
      GroupClient.Newest begun = confirmed.get(group);
      return begun != null
          && begun
              .phases()
              .filter(phases -> phases.areSettledAt(begun.ts()))
              .filter(phases ->
                  shards.get(group).held().wereReadable(read, begun.ts(), phases.holdingsTs()))
              .isPresent();
    }

    @Override
    public long ofAll() {
      return start.cut();
    }
  }

  @Override
  public CompletableFuture<Optional<Start>> confirm(
      Start start, DistributedTransaction run, Deadline deadline) {
    if (run.needsNoConfirmation()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return newest(start, run, deadline)
        .thenCompose(newest ->
            readsTheSame(run, start, newest, deadline).thenApply(yes -> yes ? start : newest))
        .thenCompose(newest ->
            newest.equals(start)
                ? checkHeld(run, deadline).thenApply(held -> Optional.<Start>empty())
                : CompletableFuture.completedFuture(Optional.of(newest)))
        .exceptionallyCompose(error ->
            WrongShardException.isReasonOf(error)
                ? moved(start, deadline)
                : CompletableFuture.failedFuture(error));
  }

  /* Whether the commit records prove that another run, at the newest timestamps, would read the same. */
  private CompletableFuture<Boolean> readsTheSame(
      DistributedTransaction run, Start start, Start newest, Deadline deadline) {
    CompletableFuture<Boolean> all =
        CompletableFuture.completedFuture(!newest.equals(start) && !run.isMistaken());
    for (Map.Entry<String, OpenTransaction> each : run.parts().entrySet()) {
      OpenTransaction part = each.getValue();
      long ts = newest.timestamps().getOrDefault(each.getKey(), -1L);
      all =
          all.thenCompose(soFar ->
              soFar && part.canAdvanceTo(ts)
                  ? shards
                      .snapshots()
                      .areUnchanged(
                          shards.get(each.getKey()),
                          KeySet.of(part.readSet()),
                          part.snapshotTs(),
                          ts,
                          deadline)
                  : CompletableFuture.completedFuture(false));
    }
    return all;
  }

  private CompletableFuture<Start> newest(
      Start start, DistributedTransaction run, Deadline deadline) {
    RouteTable table = start.table();
    if (start.cut() != 0) {
      return CompletableFuture.completedFuture(start);
    } else if (run.isMistaken()) {
      return cut(deadline);
    }
    KeySet read =
        KeySet.of(run.parts().values().stream().flatMap(part -> part.readSet().stream()).toList());
    if (start.confirmed().containsAll(read)) {
      return CompletableFuture.completedFuture(start);
    }
    SortedMap<String, KeySet> groups = read.byGroup(table.routes());
    if (groups.size() == 1 && start.confirmed().isEmpty()) {
      return newestOfOne(start, run, groups.firstKey(), read, deadline);
    }
    KeySet keys =
        start.confirmed().isEmpty()
            ? read
            : read.and(start.confirmed()).wholeGroups(table.routes());
    return shards
        .snapshots()
        .ofEach(table, keys, ReadOptions.linearizable(), deadline)
        .thenApply(timestamps -> new Start(table, 0, timestamps, keys));
  }

  /* A run that began at the newest timestamp counts unless a part of a decided transaction was missing. */
  private CompletableFuture<Start> newestOfOne(
      Start start, DistributedTransaction run, String group, KeySet read, Deadline deadline) {
    Shard shard = shards.get(group);
    OpenTransaction part = Objects.requireNonNull(run.parts().get(group));
    long readTs = part.snapshotTs();
    boolean isStrict = shard.access().readsByLease() && part.hasReadLock();
    boolean wasNewest = run.snapshots().isConfirmed(group) && !run.hasReadAhead() && !isStrict;
    ReadOptions newest = isStrict ? ReadOptions.linearizable() : DefaultRead.OPTIONS;
    return shard
        .timestamps()
        .findNarrow(
            new ReadKeys.Ranges(read.ranges()),
            wasNewest ? ReadOptions.atLeast(readTs) : newest,
            deadline)
        .thenApply(NarrowTimestamp::value)
        .thenCompose(ts -> {
          CompletableFuture<Boolean> counts =
              wasNewest
                  ? shards.snapshots().areUnchanged(shard, read, readTs, ts, deadline)
                  : CompletableFuture.completedFuture(ts == readTs);
          return counts.thenApply(
              yes -> yes ? start : new Start(start.table(), 0, Map.of(group, ts), read));
        });
  }

  private CompletableFuture<Start> cut(Deadline deadline) {
    return shards.router().newest(deadline).thenApply(ts -> new Start(shards.table(), ts));
  }

  /* Fails with WrongShardException unless each group did hold the keys that were read there. */
  private CompletableFuture<?> checkHeld(DistributedTransaction run, Deadline deadline) {
    CompletableFuture<?> all = CompletableFuture.completedFuture(true);
    for (Map.Entry<String, OpenTransaction> part : run.parts().entrySet()) {
      List<KeyRange> read = part.getValue().readSet();
      long ts = part.getValue().snapshotTs();
      if (!read.isEmpty()) {
        all =
            all.thenCompose(soFar ->
                shards.snapshots().checkHeld(shards.get(part.getKey()), read, ts, deadline));
      }
    }
    return all;
  }

  /* Some keys are on their way: the body runs again where they are, or nearly so. */
  private CompletableFuture<Optional<Start>> moved(Start start, Deadline deadline) {
    return NewerRoutes.find(shards, start.table(), start.moves(), deadline)
        .thenCompose(table ->
            start.cut() == 0
                ? CompletableFuture.completedFuture(
                    new Start(table, 0, Map.of(), KeySet.NONE, false, start.moves() + 1))
                : cut(deadline))
        .thenApply(Optional::of);
  }

  @Override
  public boolean canCommit(DistributedTransaction run) {
    return !run.isMistaken();
  }

  @Override
  public Start at(byte[] key, long readTs) {
    RouteTable table = shards.table();
    return new Start(table, 0, Map.of(table.routes().groupOf(key), readTs), KeySet.NONE);
  }

  @Override
  public Arbiter groupOf(byte[] key) {
    return shards.get(shards.table().routes().groupOf(key)).writes().arbiter();
  }

  @Override
  public Map<Arbiter, OpenTransaction> parts(DistributedTransaction run) {
    Map<Arbiter, OpenTransaction> parts = new LinkedHashMap<>();
    run.parts().forEach((group, part) -> parts.put(shards.get(group).writes().arbiter(), part));
    return parts;
  }

  @Override
  public Committer<DistributedTransaction> committer() {
    return new Contender(shards, shards.openCommits(), settled);
  }
}
