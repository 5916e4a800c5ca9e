// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.GroupWrites.Submitted;
import io.kvorum.raft.internal.client.group.LockRetries;
import io.kvorum.raft.internal.client.txn.GroupBackend;
import io.kvorum.raft.internal.client.txn.TransactionBackend;
import io.kvorum.raft.internal.group.health.Counts;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes of a store that is not sharded: one group holds the one range of all keys. */
public final class OneRange implements Routing, Routing.Target, RouteSource {

  /** The name of that group. It keeps the name when the store is sharded. */
  public static final String FIRST = "(first)";

  private final GroupClient group;
  private final GroupBackend backend;
  private final Scheduler scheduler;
  private final Counts counts;

  OneRange(GroupClient group, CallThreads threads, Scheduler scheduler, Counts counts) {
    this.group = group;
    this.backend = new GroupBackend(group, threads.background());
    this.scheduler = scheduler;
    this.counts = counts;
  }

  @Override
  public GroupClient access() {
    return group;
  }

  @Override
  public Routing current() {
    return this;
  }

  @Override
  public CompletableFuture<RequestOutcome> outcomeOf(RequestId id, Deadline deadline) {
    return group.outcomes().outcomeOf(id, deadline);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return group.watch(range, afterTs, progressEvery);
  }

  @Override
  public Target targetOf(byte[] key) {
    return this;
  }

  @Override
  public Target soleTarget(List<Mutation> mutations) {
    return this;
  }

  @Override
  public List<String> groupsOf(KeyRange range) {
    return List.of(FIRST);
  }

  @Override
  public GroupWrites writesOf(String name) {
    return group.writes();
  }

  @Override
  public GroupReads readsOf(byte[] key, ReadOptions options) {
    return group.reads();
  }

  @Override
  public List<Piece> pieces(KeyRange range, ReadOptions options) {
    return List.of(new Piece(range, this, group.reads()));
  }

  @Override
  public CompletableFuture<Long> timestampOf(
      List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    group.lifecycle().check();
    return group.timestamps().find(ReadKeys.all(), options, deadline);
  }

  @Override
  public boolean isLocal() {
    return group.isLocal();
  }

  @Override
  public CompletableFuture<NarrowTimestamp> confirm(
      KeyRange scope, List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    group.lifecycle().check();
    return group.timestamps().findNarrow(new ReadKeys.Ranges(keys), options, deadline);
  }

  @Override
  public TransactionBackend<?, ?> backend() {
    return backend;
  }

  @Override
  public GroupWrites writes() {
    return group.writes();
  }

  @Override
  public GroupReads reads() {
    return group.reads();
  }

  @Override
  public Submitted submit(
      Function<Deadline, Submitted> way, boolean waitsForLocks, Deadline deadline) {
    return waitsForLocks
        ? new LockRetries(way, deadline, scheduler, counts).submit()
        : way.apply(deadline);
  }

  @Override
  public void checkOwns(byte[] key, Deadline deadline) {
    group.awaitReport(deadline);
  }
}
