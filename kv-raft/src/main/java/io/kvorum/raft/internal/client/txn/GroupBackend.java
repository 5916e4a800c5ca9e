// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.CallPriority;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Runs transactions in one group: each body reads one snapshot. */
public final class GroupBackend
    implements TransactionBackend<GroupBackend.Snapshot, OpenTransaction> {

  private final GroupClient group;
  private final GroupWrites writes;

  private final Executor threads;

  public GroupBackend(GroupClient group, Executor threads) {
    this.threads = threads;
    this.group = group;
    this.writes = group.writes();
  }

  /**
   * The snapshot that a run reads.
   *
   * @param isConfirmed whether it holds every write that was acknowledged before, for certain
   * @param isStrict whether that was confirmed without a clock, as a read of a lock needs
   */
  public record Snapshot(long readTs, boolean isConfirmed, boolean isStrict) {
    Snapshot(long readTs, boolean isConfirmed) {
      this(readTs, isConfirmed, false);
    }
  }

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
  public OpenTransaction open(Snapshot start, boolean seesTail, Deadline deadline) {
    OpenTransaction run =
        new OpenTransaction(
            group.store(deadline), writes.checks(), start.readTs(), writes.scheduler());
    if (seesTail) {
      run.runOn(writes.arbiter().tail().viewAt(start.readTs()));
    }
    return run;
  }

  @Override
  public CompletableFuture<Optional<Snapshot>> confirm(
      Snapshot start, OpenTransaction run, Deadline deadline) {
    boolean isStrict = group.readsByLease() && run.hasReadLock();
    if (start.isConfirmed() && !run.hasReadAhead() && (start.isStrict() || !isStrict)) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    ReadOptions options = isStrict ? ReadOptions.linearizable() : DefaultRead.OPTIONS;
    // A timestamp that the body has seen may serve as a clock, so it must cover all keys.
    CompletableFuture<NarrowTimestamp> found =
        group.isLocal() && run.canAdvanceTo(run.snapshotTs())
            ? group.timestamps().findNarrow(new ReadKeys.Ranges(run.readSet()), options, deadline)
            : group
                .timestamps()
                .find(ReadKeys.all(), options, deadline)
                .thenApply(NarrowTimestamp::ofAllKeys);
    return found.thenCompose(confirmed ->
        readsTheSame(run, confirmed.value(), deadline)
            .thenCompose(counts ->
                counts
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : rerun(confirmed, isStrict)));
  }

  /* The next run may read other keys. With a snapshot that is confirmed for all, it is the last. */
  private static CompletableFuture<Optional<Snapshot>> rerun(
      NarrowTimestamp confirmed, boolean isStrict) {
    return confirmed
        .widened()
        .get()
        .thenApply(readTs -> Optional.of(new Snapshot(readTs, true, isStrict)));
  }

  private CompletableFuture<Boolean> readsTheSame(
      OpenTransaction run, long newest, Deadline deadline) {
    long from = run.snapshotTs();
    if (newest == from || !group.isLocal() || !run.canAdvanceTo(newest)) {
      return CompletableFuture.completedFuture(newest == from);
    }
    return CompletableFuture.supplyAsync(
        () -> {
          StoreReader store = group.store(deadline);
          return KeySet.of(run.readSet()).isUnwritten(store, from, newest)
              && StateReads.twoPhases(store).holdingsTs() == 0; // no key was ever moved in
        },
        threads);
  }

  @Override
  public Committer<OpenTransaction> committer() {
    return new OnePhaseCommitter();
  }

  private final class OnePhaseCommitter implements Committer<OpenTransaction> {

    private final CallPriority priority = new CallPriority(writes.scheduler());
    private volatile boolean wasRefused;

    @Override
    public GroupWrites.Submitted commit(OpenTransaction run, Deadline deadline) {
      GroupWrites.Submitted tooOld = TransactionPart.makeReady(writes, run, deadline);
      if (tooOld != null) {
        return tooOld;
      }
      TransactionRequest part = run.request();
      Priority rank = priority.of(List.of(writes.arbiter()), part.startTs());
      return new TransactionPart(group, run, threads)
          .commitAlone(
              wasRefused || rank.reserves() ? part.with(rank) : part, // a first run needs no age
              this::ended,
              deadline);
    }

    private void ended(Outcome outcome) {
      if (outcome instanceof Outcome.Committed) {
        priority.committedIn(writes.arbiter());
      } else {
        wasRefused = true;
        priority.ended(outcome);
      }
      if (outcome instanceof Outcome.Locked locked && Priority.isReservation(locked.holder())) {
        // Callers of a store of one group expect no other kind of conflict.
        throw new WriteConflictException(ConflictKind.WRITE, locked.key());
      }
    }

    @Override
    public CallPriority priority() {
      return priority;
    }
  }

  @Override
  public Snapshot at(byte[] key, long readTs) {
    return new Snapshot(readTs, false);
  }

  @Override
  public Arbiter groupOf(byte[] key) {
    return writes.arbiter();
  }

  @Override
  public Map<Arbiter, OpenTransaction> parts(OpenTransaction run) {
    return Map.of(writes.arbiter(), run);
  }

  private CompletableFuture<Snapshot> newest(Deadline deadline) {
    return group
        .timestamps()
        .find(ReadKeys.all(), DefaultRead.OPTIONS, deadline)
        .thenApply(readTs -> new Snapshot(readTs, true));
  }
}
