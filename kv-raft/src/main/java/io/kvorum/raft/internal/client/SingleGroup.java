// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Commit;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.SkippedTime;
import io.kvorum.raft.internal.client.GroupWrites.Submitted;
import io.kvorum.raft.internal.health.Observation;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.txn.StoreId;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The constant router: one group holds all keys. */
public final class SingleGroup implements Router, Router.Routing, Router.Target {

  private final GroupClient group;
  private final Scheduler scheduler;
  private final CallThreads threads;
  private final Observation observation;
  private final Transactions transactions;
  private final StoreLeases leases;
  private final MapPrefixes prefixes = new MapPrefixes();

  /**
   * Creates the router of a group.
   *
   * @param owner names this process as the owner of leases
   */
  public SingleGroup(
      String owner,
      GroupClient group,
      StoreId storeId,
      Scheduler scheduler,
      CallThreads threads,
      Observation observation,
      SkippedTime skipped) {
    this.group = group;
    this.scheduler = scheduler;
    this.threads = threads;
    this.observation = observation;
    this.transactions =
        new Transactions(
            new GroupBackend(group, storeId, threads.background()), threads, observation.counts());
    this.leases =
        new StoreLeases(owner, group.serving(), observation.lostLeases(), skipped, group.writes());
  }

  /** A client with this router or another router, whose calls count as those of this group. */
  public KvClient client(Router router, Duration timeout) {
    return new KvClient(router, threads, observation.times(), timeout, null);
  }

  public GroupClient group() {
    return group;
  }

  public Scheduler scheduler() {
    return scheduler;
  }

  public CallThreads threads() {
    return threads;
  }

  public Observation observation() {
    return observation;
  }

  @Override
  public <T extends @Nullable Object> T call(Deadline deadline, Function<Routing, T> call) {
    return call.apply(this);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> callAsync(
      Deadline deadline, Function<Routing, CompletableFuture<T>> call) {
    return call.apply(this);
  }

  @Override
  public boolean resends() {
    return false;
  }

  @Override
  public TimestampSource timestamps() {
    group.serving().check();
    return group.timestamps();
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
  public Transactions transactions() {
    return transactions;
  }

  @Override
  public StoreLeases leases() {
    return leases;
  }

  @Override
  public MapPrefixes prefixes() {
    return prefixes;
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
  public GroupReads readsOf(byte[] key, ReadOptions options) {
    return group.reads();
  }

  @Override
  public List<Piece> pieces(KeyRange range, ReadOptions options) {
    return List.of(new Piece(range, this, group.reads()));
  }

  @Override
  public ToLongFunction<byte[]> snapshotOf(
      List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    long ts =
        Waiting.until(deadline, timestamps().find(options, deadline), UnavailableException::new);
    return key -> ts;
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
        ? new LockRetries(way, deadline, scheduler, observation.counts()).submit()
        : way.apply(deadline);
  }

  @Override
  public void checkOwns(byte[] key, Deadline deadline) {
    // The group holds all keys.
  }

  @Override
  public Commit stream(Mutation.Put put, InputStream value, Duration timeout) {
    return group.writes().stream(put, value, timeout);
  }
}
